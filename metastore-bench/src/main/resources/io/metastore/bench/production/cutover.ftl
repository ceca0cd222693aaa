
| Cutover | ${option("megabytes")} MB |
| --- | --- |
| Write pause, ms | ${figure("pause-ms")} |
| From the fence until the standby is writable, ms | ${figure("fenced-ms")} |
| The whole promote command, ms | ${figure("promote-ms")} |
| Longest pause before the promotion, ms | ${figure("pause-before-ms")} |
| Writes per second before the promotion | ${figure("writes-per-s")} |
| Start, seed and verification of the standby, ms | ${figure("seed-ms")} |
| Acknowledged writes, all verified | ${figure("acknowledged-writes")} |
| Failed writes | ${figure("failed-writes")} |
