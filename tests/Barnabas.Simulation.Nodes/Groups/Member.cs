using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// A member of a consumer group (KIP-848) that works beside its heartbeats, so that it may have lost a partition by the time it commits. It leaves, outlasts its session,
/// and joins again with the same id. It commits plainly, and in the transactions of its <paramref name="producer"/>.
/// </summary>
internal sealed class Member(string id, Client client, Routes routes, Func<Producer> producer, OffsetLedger ledger)
{
    public const string Group = "workers";
    public const int HeartbeatMs = 400;
    public const int SessionMs = 2000;

    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const short LastCommitVersionWithNames = 9;
    private const short LastFetchVersionWithOneGroup = 7;

    private int _epoch = JoinEpoch;
    private Guid _topicId;
    private List<int> _partitions = [];
    private Producer? _producer;
    private bool _isStopped;

    private int Coordinator => routes.GroupCoordinatorOf(Group);

    public void Start()
    {
        client.Start(BeatAsync);
        client.Start(WorkAsync);
    }

    public void Stop() => _isStopped = true;

    private async Task BeatAsync()
    {
        while (!_isStopped)
        {
            bool leaves = _epoch != JoinEpoch && client.Chance(8);
            if (leaves)
            {
                _partitions = [];
            }

            await HeartbeatAsync(leaves ? LeaveEpoch : _epoch);
            await client.PauseAsync(TimeSpan.FromMilliseconds(leaves || client.Chance(4) ? 2 * SessionMs : 2 * HeartbeatMs));
        }
    }

    private async Task HeartbeatAsync(int epoch)
    {
        var response = await client.AskAsync(Coordinator, ApiKey.ConsumerGroupHeartbeat, new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = id,
            MemberEpoch = epoch,
            RebalanceTimeoutMs = SessionMs,
            SubscribedTopicNames = [Routes.Topic],
            TopicPartitions = _partitions.Count == 0 ? [] : [new() { TopicId = _topicId, Partitions = _partitions }],
        });
        if (epoch == LeaveEpoch || response?.ErrorCode is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
        {
            (_epoch, _partitions) = (JoinEpoch, []);
        }
        else if (response?.ErrorCode == ErrorCode.None)
        {
            _epoch = response.MemberEpoch;
            if (response.Assignment is { } assignment)
            {
                (_topicId, _partitions) = assignment.TopicPartitions is [var topic] ? (topic.TopicId, topic.Partitions) : (_topicId, []);
            }

            ledger.OnAssigned(id, _epoch, _partitions);
        }

        client.Log($"{id} sent epoch {epoch}: {response?.ErrorCode}; has partitions [{string.Join(',', _partitions)}] in epoch {_epoch}");
    }

    private async Task WorkAsync()
    {
        while (!_isStopped)
        {
            (int epoch, List<int> partitions) = (_epoch, _partitions);
            await client.PauseAsync(TimeSpan.FromMilliseconds(client.Chance(40) ? 2 * SessionMs : HeartbeatMs));
            if (partitions.Count > 0)
            {
                int partition = partitions[client.Random.Next(partitions.Count)];
                await (client.Chance(40) ? CommitAsync(epoch, partition) : CommitInTransactionAsync(epoch, partition));
                await FetchAsync(partition);
            }
        }
    }

    private async Task CommitAsync(int epoch, int partition)
    {
        long offset = ledger.NewCommit(id, epoch, partition);
        var request = new OffsetCommitRequest
        {
            GroupId = Group,
            MemberId = id,
            GenerationIdOrMemberEpoch = epoch,
            Topics = [new() { Name = Routes.Topic, Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset }] }],
        };
        var error = (await client.AskAsync(Coordinator, ApiKey.OffsetCommit, request, LastCommitVersionWithNames))?.Topics[0].Partitions[0].ErrorCode;
        client.Log($"{id} commits {offset} for partition {partition} in epoch {epoch}: {error}");
        if (error == ErrorCode.None)
        {
            ledger.OnAccepted(offset);
        }
    }

    private async Task CommitInTransactionAsync(int epoch, int partition)
    {
        _producer ??= producer();
        if (_producer.NeedsEpoch && !await _producer.InitAsync())
        {
            _producer = null;
            return;
        }

        long offset = ledger.NewCommit(id, epoch, partition);
        client.Log($"{id} commits {offset} for partition {partition} in epoch {epoch}, in a transaction");

        // After a refusal the producer asks for a new epoch, which aborts the transaction.
        if (await _producer.SendOffsetAsync(Group, partition, offset, id, epoch) && await _producer.EndAsync(commit: true))
        {
            ledger.OnAccepted(offset);
        }
    }

    private async Task FetchAsync(int partition)
    {
        var request = new OffsetFetchRequest { GroupId = Group, Topics = [new() { Name = Routes.Topic, PartitionIndexes = [partition] }] };
        if (await client.AskAsync(Coordinator, ApiKey.OffsetFetch, request, LastFetchVersionWithOneGroup) is { Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None } fetched] }] })
        {
            ledger.OnFetched(fetched.CommittedOffset);
        }
    }
}
