/// The comparison of running servers for `check`: [TableComparison] finds the tables that differ,
/// and [RowComparison] their rows.
package holdfast.operate.check;
