using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Sends the ISR changes that this broker's leaders propose to the active controller. One request is in flight at a time, and carries all proposals that have
/// accumulated. Thread-safe.
/// </summary>
internal sealed partial class IsrProposals(int brokerId, Func<long> brokerEpoch, IClusterController controller, NodeTasks tasks, ILogger logger)
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private Dictionary<Partition, IsrChange> _waiting = [];
    private bool _isSending;

    /// <summary>Queues a proposal. Never waits.</summary>
    public void Add(Partition partition, IsrChange change)
    {
        lock (_gate)
        {
            // Replaces an earlier proposal that the metadata has superseded: the controller's response to that one would be mistaken for the response to this
            // one.
            _waiting[partition] = change;
            if (_isSending)
            {
                return;
            }

            _isSending = true;
        }

        tasks.StartLoop("proposing changes of the ISR", SendAllAsync);
    }

    private async Task SendAllAsync()
    {
        while (!tasks.IsStopping)
        {
            Dictionary<Partition, IsrChange> sent;
            lock (_gate)
            {
                if (_waiting.Count == 0)
                {
                    _isSending = false;
                    return;
                }

                (sent, _waiting) = (_waiting, []);
            }

            if (!await TrySendAsync(sent).ConfigureAwait(false))
            {
                await tasks.DelayAsync(RetryBackoff).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns whether the controller has decided on everything. The rest waits for the next request.</summary>
    private async Task<bool> TrySendAsync(Dictionary<Partition, IsrChange> proposals)
    {
        IReadOnlyCollection<KeyValuePair<Partition, IsrChange>> again = proposals;
        try
        {
            var response = await AskAsync(proposals).ConfigureAwait(false);
            again = IsrRequests.Take(proposals, response, (partition, accepted) => LogChanged(partition.Id, string.Join(',', accepted.Isr), accepted.PartitionEpoch));
        }
        finally
        {
            lock (_gate)
            {
                foreach (var (partition, change) in again)
                {
                    _waiting.TryAdd(partition, change);
                }
            }
        }

        return again.Count == 0;
    }

    private async Task<AlterPartitionResponse> AskAsync(Dictionary<Partition, IsrChange> proposals)
    {
        try
        {
            var request = IsrRequests.Create(brokerId, brokerEpoch(), proposals);
            return await tasks.UntilStopping(controller.AlterPartitionAsync(request)).ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            LogUnavailable(failure.Message);
            return new() { ErrorCode = ErrorCode.NetworkException };
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Partition} is in sync on brokers {Isr} (partition epoch {PartitionEpoch})")]
    private partial void LogChanged(TopicPartition partition, string isr, int partitionEpoch);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The controller could not be told which replicas are in sync; retrying: {Reason}")]
    private partial void LogUnavailable(string reason);
}
