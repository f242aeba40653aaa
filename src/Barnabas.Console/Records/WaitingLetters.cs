using Barnabas.Client.Redriving;
using Barnabas.Protocol.Records;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>The records of a dead-letter topic that a redrive would take. Immutable.</summary>
/// <param name="progress">By partition.</param>
internal sealed class WaitingLetters(RedriveProgress[] progress)
{
    /// <summary>Null unless the query asks only for those records.</summary>
    public static async Task<WaitingLetters?> ForAsync(ApiCall call, RecordQuery query, int partitionCount)
    {
        if (!query.OnlyWaiting)
        {
            return null;
        }

        var ledger = new RedriveLedger(call.Admin, call.Session.Options.Time, call["topic"]);
        return new WaitingLetters(await ledger.ReadAsync(partitionCount, isStable: false, call.Aborted));
    }

    public OffsetRange Narrow(OffsetRange range) => range with { Low = Math.Max(range.Low, progress[range.Partition].Start) };

    public bool Contains(int partition, in Record record, string? transaction) =>
        transaction is null && !progress[partition].Contains(record.Offset) && !LacksCopy(record);

    private static bool LacksCopy(in Record record)
    {
        if (record.Key is not null || record.HasValue)
        {
            return false;
        }

        FoundRecord.CheckHeaders(record);
        List<string> names = [];
        foreach (var header in record.Headers)
        {
            names.Add(header.Key);
        }

        return DeadLetterNames.MeanNoCopy(names);
    }
}
