using Barnabas.Broker.Checks;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>Reports the share partitions of this broker whose jobs have failed for long, or in great numbers. Stateless.</summary>
internal static class FailingJobsCheck
{
    /// <summary>A short outage ends by itself, and needs no operator.</summary>
    private const long MinFailingMs = 5 * TimeSpan.MillisecondsPerMinute;

    private static readonly Problem Failing = ProblemKind.JobsFailing.Of(
        "Jobs of a share group keep failing. They stay in their queue until they succeed, are given up, or expire.",
        "`barnabas jobs list` shows them. Repair their consumers, or end them with `barnabas jobs give-up`.");

    public static void Run(Inspection inspection, IEnumerable<QueueStatus> queues)
    {
        foreach (QueueStatus queue in queues.Where(static queue => queue.IsCrowded || queue.FailingMs >= MinFailingMs))
        {
            var partition = new PartitionName(queue.Topic, queue.Partition);
            string state = queue.IsCrowded ? "so many failed jobs that new ones wait" : Wording.Count(queue.Failing, "failing job");
            inspection.Report(Failing with
            {
                SinceMs = inspection.NowMs - queue.FailingMs,
                Partitions = [partition],
                Details = [$"Share group {HistoryText.Printable(queue.Group)} has {state} in {partition}."],
            });
        }
    }
}
