/// What operators are told about a cluster. [StatusTable] formats `status`, [ClusterAdvice] and
/// [MemberAdvice] say what to do about it, and [StartupMonitor] explains a slow start.
package holdfast.operate.status;
