using Barnabas.Coordination.Groups.Streams;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Tests.Groups.Streams;

/// <summary>A stream thread that follows the protocol. Like Java's, it reports its tasks only if they have changed or a heartbeat has failed.</summary>
internal sealed class SimulatedThread(StreamsBench bench, string id, string process, string? instance)
{
    private TaskSet _told = TaskSet.Empty;
    private TaskSet? _reported;
    private int _endpointEpoch;

    public string Id => id;

    public string Process => process;

    public string? Instance => instance;

    public int Epoch { get; private set; }

    public TaskSet Running { get; private set; } = TaskSet.Empty;

    public StreamsGroupHeartbeatResponse Last { get; private set; } = new();

    public IEnumerable<StreamsStatus> Statuses => Last.Status!.Select(static status => (StreamsStatus)status.StatusCode);

    public StreamsGroupHeartbeatResponse Beat(Action<StreamsGroupHeartbeatRequest>? change = null, bool losesResponse = false)
    {
        if (losesResponse && !_told.IsSubsetOf(Running))
        {
            // A task that is about to be opened looks like a revoked one in a report. If the response is then lost, the thread opens a task that it no longer
            // has. The protocol cannot prevent that, and fences the thread's commits instead.
            Follow();
        }

        StreamsGroupHeartbeatRequest request = new()
        {
            GroupId = StreamsBench.Id,
            MemberId = id,
            InstanceId = instance,
            MemberEpoch = Epoch,
            EndpointInformationEpoch = _endpointEpoch,
        };
        if (Epoch == 0)
        {
            (request.Topology, request.ProcessId, request.RebalanceTimeoutMs) = (StreamsBench.WordCount(), process, 30_000);
        }

        if (_reported?.HasTasksOf(Running) != true)
        {
            (request.ActiveTasks, request.StandbyTasks, request.WarmupTasks) = (In(TaskRole.Active), In(TaskRole.Standby), []);
        }

        change?.Invoke(request);
        Last = bench.Send(request).Response;
        _reported = null;
        if (Last.ErrorCode is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
        {
            (Epoch, Running, _told) = (0, TaskSet.Empty, TaskSet.Empty);
        }
        else if (Last.ErrorCode == ErrorCode.None && !losesResponse)
        {
            (Epoch, _reported, _endpointEpoch) = (Last.MemberEpoch, Running, Last.EndpointInformationEpoch);
            _told = Last.ActiveTasks is null
                ? _told
                : TaskSet.Of(Last.ActiveTasks, Last.StandbyTasks!, Last.WarmupTasks!, static tasks => (tasks.SubtopologyId, tasks.Partitions));
        }

        return Last;
    }

    /// <summary>Closes and opens tasks as the last assignment says.</summary>
    public void Follow() => Running = _told;

    public void Leave(int epoch = -1)
    {
        bench.Threads.Remove(this);
        Beat(request => (request.MemberEpoch, request.Topology) = (epoch, null));
    }

    private List<StreamsGroupHeartbeatRequest.TaskIds> In(TaskRole role) =>
        Running.ToList(
            role, static (subtopology, partitions) => new StreamsGroupHeartbeatRequest.TaskIds { SubtopologyId = subtopology, Partitions = partitions });
}
