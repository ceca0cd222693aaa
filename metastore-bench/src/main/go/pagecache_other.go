//go:build !linux

package main

import "os"

// dropFromPageCache does nothing on this system, so a reboot is measured with a warm cache.
func dropFromPageCache(*os.File) error { return nil }
