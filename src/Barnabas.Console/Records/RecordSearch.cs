using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>Merges partitions by timestamp into one page, until the page is full or its time or memory is used up. Stateless.</summary>
internal static class RecordSearch
{
    public const int PageSize = 50, TailSize = 200, BulkSize = 1000;

    private const int MaxBytes = 4 << 20;

    /// <summary>A call that has found nothing yet runs longer, because each call costs the threads that serve producers a few requests.</summary>
    private static readonly TimeSpan MaxCall = TimeSpan.FromSeconds(1), MaxEmptyCall = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Partitions that cannot be read are added to <paramref name="gaps"/>, and stay unread. A search ends its page where an unread record might come next. A
    /// tail never revisits skipped records, so it returns everything that it has found.
    /// </summary>
    public static List<FoundRecord> Run(PartitionScan[] scans, ReadBudget budget, List<string> gaps, int pageSize, bool isTail)
    {
        var began = budget.Now;
        var waiting = new PriorityQueue<PartitionScan, (double, bool)>(scans.Where(static scan => !scan.IsDone).Select(static scan => (scan, scan.Rank)));
        List<FoundRecord> page = [];
        long bytes = 0;
        while (page.Count < pageSize && waiting.TryDequeue(out var scan, out _))
        {
            if (scan.Take() is { } record)
            {
                page.Add(record);
            }
            else if (bytes > MaxBytes || budget.Now - began > (bytes == 0 && !isTail ? MaxEmptyCall : MaxCall))
            {
                if (isTail)
                {
                    continue;
                }

                break;
            }
            else
            {
                try
                {
                    scan.Step();
                    bytes += scan.HeldBytes;
                }
                catch (Exception e) when (e is InvalidRecordsException or KafkaException { Code: not ErrorCode.TopicAuthorizationFailed })
                {
                    gaps.Add($"Partition {scan.Rest.Partition} cannot be read. {e.Message}");
                    continue;
                }
            }

            if (!scan.IsDone)
            {
                waiting.Enqueue(scan, scan.Rank);
            }
        }

        return page;
    }
}
