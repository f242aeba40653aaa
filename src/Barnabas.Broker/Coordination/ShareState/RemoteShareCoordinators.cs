using Barnabas.Broker.Background;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;

namespace Barnabas.Broker.ShareState;

/// <summary>
/// Sends operations to the share coordinators of other brokers, once each. A request belongs to one API and one group,
/// and the operations that are due together share it. A response waits for a flush, so several requests of such a pair
/// may be in flight to a broker. Operations on one share partition keep their order. Thread-safe.
/// </summary>
/// <param name="send">Sends one request to a broker. It throws if there is no response.</param>
/// <param name="tasks">Owns the requests.</param>
internal sealed class RemoteShareCoordinators(
    Func<int, IShareStateApi, IReadOnlyList<ShareStateOperation>, Task<List<PartitionResult>>> send, NodeTasks tasks)
{
    /// <summary>The limit of partitions plus state batches in a request, which keeps it below about 1 MB.</summary>
    internal const int MaxEntries = 20_000;

    /// <summary>The limit for one API, group and broker. Further operations wait, and share the next request.</summary>
    internal const int MaxRequestsInFlight = 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<Lane, LaneState> _lanes = [];

    /// <summary>Never faults: a request without a response ends with NETWORK_EXCEPTION.</summary>
    public Task<ShareStateResult> RunAsync(int brokerId, IShareStateApi api, ShareStateOperation operation)
    {
        Lane lane = new(brokerId, api, operation.Key.GroupId);
        Call call = new(operation, new Completion<ShareStateResult>(tasks.Threads));
        lock (_gate)
        {
            if (!_lanes.TryGetValue(lane, out LaneState? state))
            {
                state = new LaneState();
                _lanes.Add(lane, state);
            }

            state.Waiting.Enqueue(call);
        }

        // The acknowledgements that a client has sent together then share a request.
        WakeUps.Run(due => SendDue((Lane)due), lane);
        return call.Done.Task;
    }

    private void SendDue(Lane lane)
    {
        while (Take(lane) is { } calls)
        {
            tasks.Start("calling other share coordinators", () => SendAsync(lane, calls));
        }
    }

    private async Task SendAsync(Lane lane, List<Call> calls)
    {
        List<PartitionResult> response;
        try
        {
            var operations = calls.ConvertAll(static call => call.Operation);
            response = await send(lane.BrokerId, lane.Api, operations).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Fail(lane, calls, failure);
            return;
        }

        EndRequest(lane, calls);
        var results = response.ToLookup(static one => (one.TopicId, one.Partition), static one => one.Result);
        foreach (var (operation, done) in calls)
        {
            done.Complete(results[(operation.Key.TopicId, operation.Key.Partition)].FirstOrDefault()
                ?? new(ErrorCode.UnknownServerError, $"Broker {lane.BrokerId} did not respond for share partition {operation.Key}."));
        }

        SendDue(lane);
    }

    /// <summary>The waiting operations fail too, so that they look for their coordinator instead of timing out as well.</summary>
    private void Fail(Lane lane, List<Call> calls, Exception failure)
    {
        Call[] failed;
        lock (_gate)
        {
            Queue<Call> waiting = _lanes[lane].Waiting;
            failed = [.. calls, .. waiting];
            waiting.Clear();
            EndRequest(lane, calls);
        }

        ShareStateResult lost = new(ErrorCode.NetworkException, $"Broker {lane.BrokerId} did not respond: {failure.Message}");
        Array.ForEach(failed, call => call.Done.Complete(lost));
    }

    /// <summary>Takes the operations for one more request. Returns null if none may be sent now.</summary>
    private List<Call>? Take(Lane lane)
    {
        lock (_gate)
        {
            if (!_lanes.TryGetValue(lane, out LaneState? state) || state.Requests == MaxRequestsInFlight)
            {
                return null;
            }

            List<Call>? calls = null;
            int entries = 0;
            while (entries < MaxEntries && state.Waiting.TryPeek(out Call next) && state.InFlight.Add(next.Operation.Key))
            {
                calls ??= [];
                calls.Add(state.Waiting.Dequeue());
                entries += 1 + (next.Operation is ShareStateOperation.Write write ? write.Change.Batches.Count : 0);
            }

            state.Requests += calls is null ? 0 : 1;
            return calls;
        }
    }

    private void EndRequest(Lane lane, List<Call> calls)
    {
        lock (_gate)
        {
            LaneState state = _lanes[lane];
            state.Requests--;
            calls.ForEach(call => state.InFlight.Remove(call.Operation.Key));
            if (state is { Requests: 0, Waiting.Count: 0 })
            {
                _lanes.Remove(lane);
            }
        }
    }

    private readonly record struct Lane(int BrokerId, IShareStateApi Api, string GroupId);

    private readonly record struct Call(ShareStateOperation Operation, Completion<ShareStateResult> Done);

    private sealed class LaneState
    {
        public Queue<Call> Waiting { get; } = new();

        /// <summary>Each has one operation in flight, because a response could not tell two of them apart.</summary>
        public HashSet<SharePartitionKey> InFlight { get; } = [];

        public int Requests { get; set; }
    }
}
