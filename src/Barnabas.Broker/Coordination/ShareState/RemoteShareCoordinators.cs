using Barnabas.Broker.Background;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.ShareState;

/// <summary>
/// Sends operations to the share coordinators of other brokers, once each. A request belongs to one API and one group, so each such pair has one request in
/// flight per broker, and the operations that arrive meanwhile share the next one. Thread-safe.
/// </summary>
/// <param name="send">Sends one request to a broker. It throws if there is no response.</param>
/// <param name="tasks">Owns the loop of each pair.</param>
internal sealed class RemoteShareCoordinators(
    Func<int, IShareStateApi, IReadOnlyList<ShareStateOperation>, Task<List<PartitionResult>>> send, NodeTasks tasks)
{
    /// <summary>The limit of partitions plus state batches in a request, which keeps it below about 1 MB.</summary>
    internal const int MaxEntries = 20_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<Lane, Queue<Call>> _lanes = [];

    /// <summary>Never faults: a request without a response ends with NETWORK_EXCEPTION.</summary>
    public Task<ShareStateResult> RunAsync(int brokerId, IShareStateApi api, ShareStateOperation operation)
    {
        Lane lane = new(brokerId, api, operation.Key.GroupId);
        Call call = new(operation, new(tasks.Threads));
        lock (_gate)
        {
            if (_lanes.TryGetValue(lane, out var waiting))
            {
                waiting.Enqueue(call);
                return call.Done.Task;
            }

            _lanes.Add(lane, []);
        }

        tasks.Start("calling other share coordinators", () => DrainAsync(lane, [call]));
        return call.Done.Task;
    }

    private async Task DrainAsync(Lane lane, List<Call> first)
    {
        for (var calls = first; calls.Count > 0; calls = Take(lane))
        {
            try
            {
                var results = (await send(lane.BrokerId, lane.Api, calls.ConvertAll(static call => call.Operation)).ConfigureAwait(false))
                    .ToLookup(static result => (result.TopicId, result.Partition), static result => result.Result);
                foreach (var (operation, done) in calls)
                {
                    done.Complete(results[(operation.Key.TopicId, operation.Key.Partition)].FirstOrDefault()
                        ?? new(ErrorCode.UnknownServerError, $"Broker {lane.BrokerId} did not respond for share partition {operation.Key}."));
                }
            }
            catch (Exception failure)
            {
                // The waiting operations fail too, so that they look for their coordinator again instead of waiting for another timeout.
                lock (_gate)
                {
                    _lanes.Remove(lane, out var waiting);
                    calls.AddRange(waiting!);
                }

                ShareStateResult lost = new(ErrorCode.NetworkException, $"Broker {lane.BrokerId} did not respond: {failure.Message}");
                calls.ForEach(call => call.Done.Complete(lost));
                return;
            }
        }
    }

    /// <summary>Takes the operations for the next request, or closes the lane. A response could not tell two operations on one partition apart.</summary>
    private List<Call> Take(Lane lane)
    {
        List<Call> calls = [];
        lock (_gate)
        {
            var waiting = _lanes[lane];
            if (waiting.Count == 0)
            {
                _lanes.Remove(lane);
                return calls;
            }

            HashSet<SharePartitionKey> keys = [];
            for (int entries = 0; entries < MaxEntries && waiting.TryPeek(out var next) && keys.Add(next.Operation.Key);)
            {
                calls.Add(waiting.Dequeue());
                entries += 1 + (next.Operation is ShareStateOperation.Write write ? write.Change.Batches.Count : 0);
            }
        }

        return calls;
    }

    private readonly record struct Lane(int BrokerId, IShareStateApi Api, string GroupId);

    private readonly record struct Call(ShareStateOperation Operation, Completion<ShareStateResult> Done);
}
