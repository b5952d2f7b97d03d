package peers;

/// A sample of the elapsed time, and of the CPU time used by the servers, the driver and the whole
/// machine. All values are in seconds.
record Usage(double seconds, double servers, double driver, double machine) {
  Usage minus(Usage earlier) {
    return new Usage(
        seconds - earlier.seconds,
        servers - earlier.servers,
        driver - earlier.driver,
        machine - earlier.machine);
  }

  /// Returns the CPU time used by kernel threads and unrelated processes.
  double others() {
    return machine - servers - driver;
  }
}
