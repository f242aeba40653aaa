using System.Collections.Concurrent;
using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Holds back the new leaders that may lack uploaded records, each until its <see cref="StoreCatchUp"/> has ended. Then it
/// has their partitions published again. Called on the metadata loop.
/// </summary>
internal sealed class StoreCatchUps
{
    private readonly Dictionary<Partition, StoreCatchUp> _running = [];
    private readonly ConcurrentQueue<(Guid TopicId, int Partition)> _ended = [];
    private readonly SharedRounds<bool> _publications;
    private readonly DiskThreads _disk;
    private readonly NodeTasks _tasks;

    public StoreCatchUps(Func<IReadOnlyCollection<(Guid, int)>, Task> publishAgain, DiskThreads disk, NodeTasks tasks)
    {
        _disk = disk;
        _tasks = tasks;
        _publications = new SharedRounds<bool>("publishing leaders that have caught up", tasks, async () =>
        {
            await publishAgain(TakeEnded()).ConfigureAwait(false);
            return true;
        });
    }

    /// <summary>Returns false if an elected replica has to catch up first. It then has the new epoch, but no leader.</summary>
    public bool MayLead(Partition replica, PartitionRegistration state)
    {
        StoreCatchUp? running = _running.GetValueOrDefault(replica);
        bool isRunning = running?.LeaderEpoch == state.LeaderEpoch;
        if (isRunning ? running!.HasEnded : !MayBeBehind(replica, state))
        {
            Forget(replica);
            return true;
        }

        if (!isRunning)
        {
            Start(replica, state);
        }

        return false;
    }

    public void Forget(Partition replica) => _running.Remove(replica);

    private static bool HasLostLog(Partition replica) => replica.Log is { IsLost: true, Size: 0 };

    /// <summary>The controller does not notice if somebody removes a partition's directory from the last replica.</summary>
    private static bool MayBeBehind(Partition replica, PartitionRegistration state)
    {
        bool isUnclean = state.LeaderRecoveryState == PartitionRegistration.Recovering;
        bool returnsEmpty = replica.Role.LeaderId == PartitionRegistration.NoLeader
            && (replica.Log.LogEndOffset == 0 || HasLostLog(replica));
        return replica is { Tier: not null, Role.IsLeader: false, Log.Config.Tiering: not null }
            && state is { LeaderEpoch: > 0, PartitionEpoch: > 0, Isr.Length: 1 }
            && (isUnclean || returnsEmpty);
    }

    private void Start(Partition replica, PartitionRegistration state)
    {
        replica.AwaitStore(state);
        var catchUp = _running[replica] = new StoreCatchUp(replica, HasLostLog(replica), _disk, _tasks);
        _tasks.Start($"catching {replica.Id} up with the remote store", async () =>
        {
            await catchUp.RunAsync().ConfigureAwait(false);
            _ended.Enqueue((replica.TopicId, replica.Id.Partition));
            await _publications.NextAsync().ConfigureAwait(false);
        });
    }

    private HashSet<(Guid, int)> TakeEnded()
    {
        HashSet<(Guid, int)> ended = [];
        while (_ended.TryDequeue(out var partition))
        {
            ended.Add(partition);
        }

        return ended;
    }
}
