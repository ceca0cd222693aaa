// Command kubernetes-schema prints the schema with which the web console decodes Kubernetes objects.
//
// It reads the Go types of the published k8s.io/api module. The .proto files are not enough: they lack the JSON names
// and do not say which fields are inlined or omitted when empty. See kubernetes/decode.js for the output format.
// To update the schema, change version and save the output of `go run .` as the console's kubernetes/schema.json.
package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"log"
	"maps"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

const version = "v0.37.4"

var scalars = []string{"string", "bool", "int32", "int64", "byte"}

// Types of k8s.io/apimachinery with a custom JSON form, which the console implements.
var custom = []string{"Time", "MicroTime", "Quantity", "IntOrString", "FieldsV1", "RawExtension"}

type generator struct {
	sources
	messages map[string]map[string][]any
}

func main() {
	g := generator{readSources(), map[string]map[string][]any{}}
	kinds := map[string]string{}
	for name, declared := range g.types {
		if strings.HasPrefix(name.pkg, apiModule+"/") && isStoredKind(declared) {
			kinds[path.Join(g.groups[name.pkg], path.Base(name.pkg), name.name)] = g.named(name)
		}
	}
	fmt.Printf("{\n\"source\":%q,\n\"license\":%q,\n\"kinds\":%s,\n\"messages\":%s\n}\n", apiModule+"@"+version,
		"Generated from code that is Copyright The Kubernetes Authors, Apache-2.0", lines(kinds), lines(g.messages))
}

func isStoredKind(declared declaration) bool {
	structure, ok := declared.expr.(*ast.StructType)
	has := func(name string) bool {
		return slices.ContainsFunc(structure.Fields.List, func(field *ast.Field) bool {
			selector, ok := field.Type.(*ast.SelectorExpr)
			return ok && selector.Sel.Name == name
		})
	}
	return ok && has("TypeMeta") && has("ObjectMeta")
}

// named returns the schema's name for a type, and adds the messages that it needs.
func (g generator) named(name typeName) string {
	if slices.Contains(scalars, name.name) ||
		strings.HasPrefix(name.pkg, machineryModule) && slices.Contains(custom, name.name) {
		return name.name
	}
	declared, ok := g.types[name]
	if !ok {
		log.Fatalf("unsupported type %v", name)
	}
	structure, ok := declared.expr.(*ast.StructType)
	if !ok {
		return g.typeOf(declared.expr, declared.scope)
	}
	id := path.Base(path.Dir(name.pkg)) + "/" + path.Base(name.pkg) + "." + name.name
	if g.messages[id] == nil {
		g.messages[id] = map[string][]any{}
		for _, field := range structure.Fields.List {
			g.addField(id, field, declared.scope)
		}
	}
	return id
}

func (g generator) addField(message string, field *ast.Field, in scope) {
	if field.Tag == nil {
		return
	}
	tag := reflect.StructTag(must(strconv.Unquote(field.Tag.Value)))
	protobuf := strings.Split(tag.Get("protobuf"), ",")
	if len(protobuf) < 2 {
		return
	}
	name, options, _ := strings.Cut(tag.Get("json"), ",")
	if name == "" && len(field.Names) > 0 {
		name = field.Names[0].Name
	}
	entry := []any{name, g.typeOf(field.Type, in)}
	if _, pointer := field.Type.(*ast.StarExpr); !pointer && strings.Contains(options, "omit") {
		entry = append(entry, 1)
	}
	g.messages[message][protobuf[1]] = entry
}

func (g generator) typeOf(expr ast.Expr, in scope) string {
	switch expr := expr.(type) {
	case *ast.Ident:
		return g.named(typeName{in.pkg, expr.Name})
	case *ast.SelectorExpr:
		return g.named(typeName{in.imports[expr.X.(*ast.Ident).Name], expr.Sel.Name})
	case *ast.StarExpr:
		return g.typeOf(expr.X, in)
	case *ast.MapType:
		// A map value cannot be repeated, so Kubernetes wraps such a list in a message.
		return "{}" + strings.Replace(g.typeOf(expr.Value, in), "[]string", "StringList", 1)
	case *ast.ArrayType:
		if element := g.typeOf(expr.Elt, in); element != "byte" {
			return "[]" + element
		}
		return "bytes"
	}
	log.Fatalf("unsupported type expression %T in %s", expr, in.pkg)
	return ""
}

// lines formats a JSON object with one sorted entry per line, so that an upgrade gives a readable diff.
func lines[V any](entries map[string]V) string {
	var result []string
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		result = append(result, fmt.Sprintf("%q:%s", key, must(json.Marshal(entries[key]))))
	}
	return "{\n" + strings.Join(result, ",\n") + "\n}"
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
