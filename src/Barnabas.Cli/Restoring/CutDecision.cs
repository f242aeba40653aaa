using System.CommandLine;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Gets the user's decision on the writes that may have come just before or just after one end of a revert's period.</summary>
/// <param name="timeFlag">The flag that gives the time.</param>
/// <param name="isStart">Whether the writes after the time are the wrong ones.</param>
internal sealed class CutDecision(string timeFlag, bool isStart)
{
    private const string Wrong = "wrong", Correct = "correct";

    public Option<string?> Flag { get; } = FlagFor(timeFlag);

    /// <summary>Returns the value of <see cref="TimeCut.AreUncertainAfter"/> that the flag gives.</summary>
    public bool? Given(Invocation run) => run.Get(Flag) switch
    {
        null => null,
        Wrong => isStart,
        Correct => !isStart,
        var other => throw new UsageException($"{Flag.Name} is '{other}'; it is {Wrong} or {Correct}."),
    };

    /// <summary>The words that repeat a decision, with a leading space.</summary>
    public string ArgumentsFor(TimeCut cut) =>
        cut.AreUncertainAfter is { } isAfter ? $" {Flag.Name} {(isAfter == isStart ? Wrong : Correct)}" : "";

    /// <exception cref="ToolException">The answer is neither of the two.</exception>
    public async Task AskAsync(Invocation run, TimeCut cut, long keys)
    {
        string question = $"Are these writes {Wrong} or {Correct}? [w/c]";
        cut.AreUncertainAfter = await Confirmation.AskAsync(run, Explain(cut, keys), question).ConfigureAwait(false) switch
        {
            "W" or "WRONG" => isStart,
            "C" or "CORRECT" => !isStart,
            _ => throw new ToolException("Nothing was changed."),
        };
    }

    /// <summary>For a run that cannot ask. Plausible timestamps decide, so that a script goes on after a restart of the brokers.</summary>
    /// <exception cref="ToolException">The timestamps are misleading, and this is no dry run.</exception>
    public void WarnOrRefuse(Invocation run, TimeCut cut, long keys, bool isDryRun)
    {
        string choice = $"add {Flag.Name} {Wrong} to undo these writes, or {Flag.Name} {Correct} to keep them.";
        if (cut.HasMisleadingTimestamps && !isDryRun)
        {
            throw new ToolException([.. Explain(cut, keys), $"Nothing was changed. To go on, {choice}"]);
        }

        string assumed = $"They count as {(isStart ? Correct : Wrong)}";
        string advice = cut.HasMisleadingTimestamps
            ? $"{assumed} in this dry run. The revert needs a decision: {choice}"
            : $"{assumed}, as their timestamps suggest. To decide yourself, {choice}";
        run.Context.Error.WriteLines([.. Explain(cut, keys), advice]);
    }

    private static Option<string?> FlagFor(string timeFlag)
    {
        Option<string?> flag = Flags.Text(
            $"--near-{timeFlag.TrimStart('-')}",
            "writes",
            $"Whether the writes that may have come just before or after {timeFlag} are {Wrong} or {Correct}.");
        flag.CompletionSources.Add(Wrong, Correct);
        return flag;
    }

    private static string[] Explain(TimeCut cut, long keys) =>
    [
        $"It is unknown whether writes to {Wording.Count(keys, "key")} came before or after {RestoreWords.Time(cut.TimeMs)}.",
        cut.HasMisleadingTimestamps
            ? "The timestamps around that time are not the times of writing, as with a stream processor or a wrong clock."
            : "Their timestamps are earlier, but no broker can confirm them, and a stream processor passes on those of its input.",
    ];
}
