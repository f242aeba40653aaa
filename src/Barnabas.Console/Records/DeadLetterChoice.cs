using Barnabas.Client.Redriving;
using Barnabas.Operations.Filters;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>Which dead letters a redrive takes: selected ones, or those of a search. Without a condition, all that wait.</summary>
/// <param name="Records">The selection.</param>
/// <param name="Search">Its filter, partition, start and end count.</param>
/// <param name="Again">Whether records that were put back before are taken too.</param>
/// <param name="StartsOver">Whether a repeat that has stopped early begins at its first record again.</param>
internal sealed record DeadLetterChoice(
    DeadLetterChoice.Place[]? Records = null, RecordQuery? Search = null, bool Again = false, bool StartsOver = false)
{
    private const int MaxSelected = 10_000;

    public RedriveChoice For(ApiCall call, Action<string> onWarning)
    {
        if (Records?.Length > MaxSelected)
        {
            throw new Refusal($"A selection may have at most {MaxSelected} records. Use a filter.");
        }

        var choice = new RedriveChoice
        {
            Offsets = Records?.ToLookup(static one => one.Partition, static one => one.Offset),
            Again = Again && Search is not { OnlyWaiting: true },
            StartsOver = StartsOver,
            Conditions = string.Join('\n', Records?.Select(static one => $"{one.Partition}:{one.Offset}").Order(StringComparer.Ordinal).ToArray() ?? []),
        };
        if (Search is not { } search)
        {
            return choice;
        }

        var matcher = new RecordMatcher(new RecordFilter(search.Filter), () => call.Registry, call.Session.Options.Time, call.Aborted)
        {
            OnWarning = onWarning,
            OutageAdvice = "Try again when the registry responds.",
            Memory = call.SchemaMemory,
        };
        return choice with
        {
            Partition = search.Partition,
            Conditions = $"{choice.Conditions}\n{search.Partition} {search.From} {search.At} {search.Until} {search.Filter}",
            Matches = record => record.Offset >= search.FirstOffset && search.Covers(record.Timestamp) && matcher.Matches(record),
        };
    }

    internal readonly record struct Place(int Partition, long Offset);
}
