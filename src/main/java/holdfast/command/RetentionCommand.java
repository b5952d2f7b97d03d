package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.UserAdmin;
import holdfast.chat.model.Retention;
import holdfast.console.TextTable;
import holdfast.operate.ExitStatus;
import holdfast.operate.HumanUnits;
import holdfast.operate.OperatorClient;
import holdfast.util.StandardOutput;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/// The `retention` command, which shows or sets how long messages are kept.
@Command(
    name = "retention",
    description = {
      "Show or set the age beyond which messages and their files are deleted.",
      "This applies to all rooms and direct messages, including pinned and saved ones, and cannot "
          + "be undone. Imported messages count by their original time. Existing backups keep their copies.",
      "After a restore, or a jump of the cluster's time by more than a week, nothing is deleted "
          + "until the age is set again."
    },
    footer = {
      "",
      "Exit status: 0 done, 4 rejected, 1 not confirmed, result unknown or no server answers.",
      "Examples: retention        retention 365        retention off"
    },
    mixinStandardHelpOptions = true)
final class RetentionCommand extends ConfiguredCommand {
  private static final Pattern DAYS = Pattern.compile("([0-9]{1,9}) ?(?:d|days)?");

  /// The question is repeated if the cluster's time has advanced this much since the preview.
  private static final Duration PREVIEW_AGE_MAX = Duration.ofHours(1);

  @Parameters(
      paramLabel = "DAYS",
      arity = "0..1",
      description = "The age in days, at least " + Retention.DAYS_MIN + ", or `off`.")
  private Optional<String> age = Optional.empty();

  @Option(
      names = "--yes",
      description = "Do not ask for confirmation; required without a terminal.")
  private boolean yes;

  @Override
  public Integer call() throws Exception {
    if (age.isEmpty()) {
      show(preview(Optional.empty()));
      return 0;
    }
    long days = days(age.get().strip().toLowerCase(Locale.ROOT));
    if (days > 0 && !isAccepted(days)) {
      return ExitStatus.FAILED;
    }
    ask(
        new UserAdmin.SetRetention(OperatorClient.idempotentHeader(), days),
        OkPayload.Written.class);
    printLine(setting(days));
    return 0;
  }

  /// Shows what the age would delete, and returns whether the operator accepts that.
  private boolean isAccepted(long days) throws Exception {
    OkPayload.Retention shown = preview(Optional.of(days));
    printLine(consequences(shown));
    if (yes) {
      return true;
    }
    if (!StandardOutput.isTerminal()) {
      printError("nothing was changed: without a terminal, confirm with --yes");
      return false;
    }
    // The cluster's time jumps shortly after a long outage, which would outdate the answer.
    return isConfirmed("permanently delete messages after %d days".formatted(days))
        && (preview(Optional.of(days)).before().orElseThrow() - shown.before().orElseThrow()
                < PREVIEW_AGE_MAX.toMillis()
            || isAccepted(days));
  }

  private long days(String text) {
    if (text.equals("off")) {
      return 0;
    }
    Matcher number = DAYS.matcher(text);
    long days = number.matches() ? Long.parseLong(number.group(1)) : 0;
    if (days < Retention.DAYS_MIN || days > Retention.DAYS_MAX) {
      throw new ParameterException(
          spec.commandLine(),
          "DAYS must be `off`, or a number of days from %d to %d, not '%s'"
              .formatted(Retention.DAYS_MIN, Retention.DAYS_MAX, text));
    }
    return days;
  }

  private OkPayload.Retention preview(Optional<Long> days) throws Exception {
    return ask(
        new UserAdmin.Retention(OperatorClient.idempotentHeader(), days),
        OkPayload.Retention.class);
  }

  private void show(OkPayload.Retention retention) {
    if (retention.paused().isPresent()) {
      printLine(
          "retention of %d days is paused after a %s; `retention %1$d` resumes it"
              .formatted(retention.days(), retention.paused().get().replace('_', ' ')));
      printLine(consequences(retention));
    } else {
      printLine(setting(retention.days()));
      if (retention.messages() > 0) {
        printLine("waiting to be deleted: " + TextTable.count(retention.messages(), "message"));
      }
    }
  }

  private static String setting(long days) {
    return days == 0
        ? "retention is off: messages are kept"
        : "messages and their files are deleted after %d days".formatted(days);
  }

  private static String consequences(OkPayload.Retention preview) {
    return "%s from before %s would be deleted, with their files"
        .formatted(
            TextTable.count(preview.messages(), "message"),
            HumanUnits.utc(preview.before().orElseThrow()));
  }
}
