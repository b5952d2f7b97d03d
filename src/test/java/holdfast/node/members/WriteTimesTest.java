package holdfast.node.members;

import static holdfast.server.TestCore.ONE;
import static holdfast.server.TestCore.THREE;
import static holdfast.server.TestCore.TWO;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// Frankfurt, Virginia and Tokyo: 90, 160 and 230 ms apart.
final class WriteTimesTest {
  private static final long[][] MICROS = {
    {0, 90_000, 230_000}, {90_000, 0, 160_000}, {230_000, 160_000, 0}
  };

  private static Optional<WriteTimes> of(Map<ServerId, Double> writers) {
    return WriteTimes.of(
        List.of(ONE, TWO, THREE),
        writers::get,
        (one, other) -> OptionalLong.of(MICROS[one.value() - 1][other.value() - 1]));
  }

  @Test
  void peopleEverywhereWaitLeastWithThePlaceInTheMiddle() {
    WriteTimes times = of(Map.of(ONE, 1.0, TWO, 1.0, THREE, 1.0)).orElseThrow();
    assertEquals(List.of(TWO, ONE, THREE), times.ranking());
    assertEquals(90_000 + 83_333, times.with(TWO));
    assertEquals(160_000 + 130_000, times.with(THREE));
  }

  @Test
  void peopleAtOnePlaceWaitForOneRoundTripWithThePrimaryBesideThem() {
    WriteTimes times = of(Map.of(ONE, 0.0, TWO, 0.0, THREE, 0.5)).orElseThrow();
    assertEquals(160_000, times.with(THREE));
    assertEquals(160_000 + 90_000, times.with(TWO));
  }

  @Test
  void nothingIsKnownWhereNobodyWritesOrAWayIsNotMeasured() {
    assertEquals(Optional.empty(), of(Map.of(ONE, 0.0, TWO, 0.0, THREE, 0.0)));
    assertEquals(
        Optional.empty(),
        WriteTimes.of(
            List.of(ONE, TWO),
            _ -> 1,
            (one, other) -> one.equals(other) ? OptionalLong.of(0) : OptionalLong.empty()));
  }
}
