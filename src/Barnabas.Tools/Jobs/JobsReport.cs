using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Operations.Queues;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Jobs;

/// <summary>Collects the failing jobs of several partitions. A partition that cannot be asked hides no other.</summary>
internal sealed class JobsReport(Invocation run, AdminClient admin)
{
    private readonly Listing _listing =
        new("Failing jobs", "Group", "Topic", "Partition", "First offset", "Last offset", "Deliveries", "Failing seconds");

    private readonly List<string> _lines = [];

    public long Jobs { get; private set; }

    public bool HasUnwrittenDeadLetters { get; private set; }

    public bool IsComplete { get; private set; } = true;

    public int ExitCode => IsComplete ? 0 : ToolRunner.Failure;

    /// <exception cref="KafkaException">The user lacks a right.</exception>
    public async Task AddAsync(string group, TopicPartition partition, IEnumerable<(long First, long Last)> chosen, bool givesUp)
    {
        string place = HistoryText.Printable($"{group} {partition}");
        try
        {
            foreach (var jobs in await FailingJobs.AskAsync(admin, group, partition, chosen, givesUp, run.Cancellation).ConfigureAwait(false))
            {
                long seconds = jobs.FailingMs / 1000;
                string offsets = jobs.FirstOffset == jobs.LastOffset ? $"offset {jobs.FirstOffset}" : $"offsets {jobs.FirstOffset}-{jobs.LastOffset}";
                _listing.Add(group, partition.Topic, partition.Partition, jobs.FirstOffset, jobs.LastOffset, (int)jobs.DeliveryCount, seconds);
                _lines.Add($"{place} {offsets}: {jobs.DeliveryCount} deliveries, failing for {Wording.Duration(seconds)}");
                Jobs += jobs.LastOffset - jobs.FirstOffset + 1;
            }
        }
        catch (KafkaException e) when (e.Code is not (ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed))
        {
            string advice = givesUp && e.IsRetriable ? " Some of its jobs may have been given up; run the command again." : "";
            run.Context.Error.WriteLine($"{place}: {HistoryText.Printable(e.Message)}{advice}");
            IsComplete = false;
        }
    }

    /// <summary>Warns of jobs that wait for their dead letters. They are not delivered any more, but are still in the queue.</summary>
    public async Task CheckDeadLettersAsync(string group)
    {
        string name = HistoryText.Printable(group);
        try
        {
            long unwritten = await FailingJobs.CountUnwrittenAsync(admin, group, run.Cancellation).ConfigureAwait(false);
            if (unwritten > 0)
            {
                HasUnwrittenDeadLetters = true;
                string letters = Wording.Count(unwritten, "dead letter");
                run.Context.Error.WriteLine($"Warning: {name} has {letters} waiting to be written. 'barnabas why group {name}' says why.");
            }
        }
        catch (KafkaException e)
        {
            run.Context.Error.WriteLine($"{name}: {HistoryText.Printable(e.Message)}");
            IsComplete = false;
        }
    }

    public void Show() => run.Results.Show(_listing, writer => _lines.ForEach(writer.WriteLine));
}
