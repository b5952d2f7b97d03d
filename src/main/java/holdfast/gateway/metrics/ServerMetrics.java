package holdfast.gateway.metrics;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.node.NodeMetrics;
import holdfast.quota.Quotas;
import holdfast.replication.log.ServerId;
import holdfast.session.ResultCounts;
import holdfast.transport.tls.ServerCertificates;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Exposes a server's metrics in Prometheus text format. Values are read from the server's
/// components at each scrape. docs/REFERENCE.md lists the metrics. Thread-safe.
public final class ServerMetrics {
  private static final double MS_PER_SECOND = TimeUnit.SECONDS.toMillis(1);

  private final Sources from;

  /// Created at the first scrape, so that a server that is never scraped does not pay for it.
  private Optional<PrometheusRegistry> registry = Optional.empty();

  /// The components that supply the values.
  ///
  /// @param diskBytes the size of the disk, or 0 if unknown; must not access the disk
  /// @param status the payload of STATUS
  /// @param certificates empty if TLS is off
  public record Sources(
      ServerId self,
      String version,
      LongSupplier diskBytes,
      Supplier<OkPayload.Status> status,
      NodeMetrics node,
      ResultCounts replies,
      ResultCounts logins,
      Quotas quotas,
      Optional<ServerCertificates> certificates) {
    private Optional<ServerStatus> own() {
      return status.get().row(self);
    }

    private Optional<ServerStats> stats() {
      return own().flatMap(ServerStatus::vitals);
    }

    private boolean isPrimary() {
      return status.get().primary().equals(Optional.of(self.toString()));
    }
  }

  /// Receives the values of a metric, each with its labels.
  private interface Values {
    void add(double value, String... labels);

    default void add(long value, String... labels) {
      add((double) value, labels);
    }
  }

  public ServerMetrics(Sources from) {
    this.from = from;
  }

  /// Returns the current values of all metrics.
  public byte[] text() {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, registry().scrape());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toByteArray();
  }

  private synchronized PrometheusRegistry registry() {
    if (registry.isEmpty()) {
      PrometheusRegistry created = new PrometheusRegistry();
      addCluster(created);
      addWrites(created);
      addClients(created);
      addMachine(created);
      registry = Optional.of(created);
    }
    return registry.get();
  }

  private void addCluster(PrometheusRegistry to) {
    gauge(
        to,
        "holdfast_has_primary",
        "1 if this server knows a primary, 0 if it does not and rejects writes",
        value -> value.add(from.status().get().primary().isPresent() ? 1 : 0));
    gauge(
        to,
        "holdfast_is_primary",
        "1 if this server is primary",
        value -> value.add(from.isPrimary() ? 1 : 0));
    counter(
        to,
        "holdfast_primary_changes_total",
        "Primary elections that this server has observed since it started",
        value -> value.add(from.node().primaryChanges()));
    gauge(
        to,
        "holdfast_failures_tolerated",
        "Number of further servers that can fail without stopping writes or losing a file",
        value -> value.add(from.status().get().failuresTolerated()));
    gauge(
        to,
        "holdfast_warning",
        "1 if this server's status has a warning",
        value -> value.add(from.status().get().warning().isPresent() ? 1 : 0));
    gauge(
        to,
        "holdfast_condition",
        "1 if this server's status has a condition with this code, which may concern another server",
        this::conditions,
        "code",
        "level");
    gauge(
        to,
        "holdfast_member_up",
        "1 if the member responds to the primary, as far as this server knows",
        value ->
            from.status()
                .get()
                .servers()
                .forEach(row -> value.add(row.up() ? 1 : 0, row.serverId())),
        "server");
    gauge(
        to,
        "holdfast_member_lag_seconds",
        "Time since the member was last up to date, or 0 if it is up to date",
        value ->
            from.status()
                .get()
                .servers()
                .forEach(row -> value.add(row.lagMs() / MS_PER_SECOND, row.serverId())),
        "server");
    gauge(
        to,
        "holdfast_clock_offset_seconds",
        "On the primary: how far the member's clock is ahead of the voters' median",
        this::clockOffsets,
        "server");
    gauge(
        to,
        "holdfast_databases_differing",
        "On the primary: number of members whose database differs from its own",
        value -> value.add(from.node().differing()));
  }

  private void conditions(Values value) {
    Map<List<String>, Integer> series = new HashMap<>();
    for (ConditionCode code : ConditionCode.values()) {
      series.put(List.of(code.name(), code.level().text()), 0);
    }
    from.status()
        .get()
        .conditions()
        .orElseThrow()
        .forEach(one -> series.put(List.of(one.code(), one.level()), 1));
    series.forEach((labels, count) -> value.add(count, labels.toArray(String[]::new)));
  }

  private void clockOffsets(Values value) {
    if (from.isPrimary()) {
      from.node()
          .clockOffsetsMs()
          .forEach((voter, ms) -> value.add(ms / MS_PER_SECOND, voter.toString()));
    }
  }

  private void addWrites(PrometheusRegistry to) {
    to.register(from.node().writeTimes());
    to.register(from.node().queueTimes());
    to.register(from.node().syncTimes());
    to.register(from.node().commitTimes());
    to.register(from.node().applyTimes());
    gauge(
        to,
        "holdfast_log_applied_index",
        "Index of the last applied log entry",
        value -> from.own().ifPresent(own -> value.add(own.appliedIndex())));
  }

  private void addClients(PrometheusRegistry to) {
    gauge(
        to,
        "holdfast_connections",
        "Open client connections",
        value -> from.own().ifPresent(own -> value.add(own.clients())));
    counter(
        to,
        "holdfast_replies_total",
        "Responses to clients, by result (OK or the error code)",
        value -> from.replies().totals().forEach((result, count) -> value.add(count, result)),
        "result");
    counter(
        to,
        "holdfast_logins_total",
        "Sign-in attempts, by result (OK or the error code)",
        value -> from.logins().totals().forEach((result, count) -> value.add(count, result)),
        "result");
    counter(
        to,
        "holdfast_throttled_total",
        "Times that an account, or an address before sign-in, has had to wait for its quota",
        value -> {
          // The port is unauthenticated, so no label may name a user.
          value.add(from.quotas().throttledAccounts(), "account");
          value.add(from.quotas().throttledAddresses(), "address");
        },
        "owner");
    gauge(
        to,
        "holdfast_certificate_expiry_timestamp_seconds",
        "Expiry time of the certificate: `own` is issued by the cluster, `public` by a public CA",
        this::certificates,
        "certificate");
  }

  private void certificates(Values value) {
    from.certificates()
        .map(ServerCertificates::expiry)
        .ifPresent(ends -> {
          value.add(ends.own().getEpochSecond(), "own");
          ends.publicCertificate().ifPresent(end -> value.add(end.getEpochSecond(), "public"));
        });
  }

  private void addMachine(PrometheusRegistry to) {
    gauge(
        to,
        "holdfast_disk_free_bytes",
        "Free space on the disk of the data directory",
        value -> from.stats().ifPresent(stats -> value.add(stats.diskFree())));
    gauge(to, "holdfast_disk_size_bytes", "Size of the disk of the data directory", this::diskSize);
    gauge(
        to,
        "holdfast_data_bytes",
        "Size of the data directory",
        value -> from.stats().ifPresent(stats -> value.add(stats.diskUsed())));
    gauge(
        to,
        "holdfast_backup_timestamp_seconds",
        "Start time of this server's newest complete daily backup, or 0 if there is none yet. Absent if backup.dir is off",
        value ->
            from.stats()
                .flatMap(ServerStats::lastBackup)
                .ifPresent(time -> value.add(time / MS_PER_SECOND)));
    gauge(
        to,
        "holdfast_build_info",
        "The version of this server",
        value -> value.add(1, from.version()),
        "version");
    Runtime jvm = Runtime.getRuntime();
    gauge(
        to,
        "jvm_memory_used_bytes",
        "Used memory of the JVM",
        value -> value.add(jvm.totalMemory() - jvm.freeMemory(), "heap"),
        "area");
    JvmGarbageCollectorMetrics.builder().register(to);
    ProcessMetrics.builder().register(to);
  }

  private void diskSize(Values value) {
    long bytes = from.diskBytes().getAsLong();
    if (bytes > 0) {
      value.add(bytes);
    }
  }

  // ---- metric types

  private static void gauge(
      PrometheusRegistry to, String name, String help, Consumer<Values> values, String... labels) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(callback -> values.accept(callback::call))
        .register(to);
  }

  private static void counter(
      PrometheusRegistry to, String name, String help, Consumer<Values> values, String... labels) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(callback -> values.accept(callback::call))
        .register(to);
  }
}
