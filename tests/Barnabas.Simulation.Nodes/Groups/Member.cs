using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// A member of a group that works beside its heartbeats, so that it may have lost a partition by the time it commits. It commits plainly, and in transactions if it has
/// a <paramref name="producer"/>.
/// </summary>
internal abstract class Member(string name, Client client, Routes routes, Func<Producer>? producer, OffsetLedger ledger)
{
    public const int HeartbeatMs = 400;
    public const int SessionMs = 2000;
    public const short LastCommitVersionWithNames = 9;
    public const short LastFetchVersionWithOneGroup = 7;

    private Producer? _producer;
    private bool _isCalm;
    private bool _isStopped;

    /// <summary>The member epoch, or the generation of a classic group.</summary>
    public int Epoch { get; protected set; }

    public List<int> Partitions { get; protected set; } = [];

    protected string Name { get; } = name;

    protected string MemberId { get; set; } = name;

    protected Client Client => client;

    protected OffsetLedger Ledger => ledger;

    protected int Coordinator => routes.GroupCoordinatorOf(ledger.Group);

    public void Start()
    {
        client.Start(async () =>
        {
            while (!_isStopped)
            {
                await BeatAsync();
            }
        });
        client.Start(WorkAsync);
    }

    /// <summary>From now on the member stays in its group.</summary>
    public void Calm() => _isCalm = true;

    public void Stop() => _isStopped = true;

    public override string ToString() => $"{Name} has [{string.Join(',', Partitions)}] in epoch {Epoch}";

    /// <summary>Takes one step of the group's protocol.</summary>
    protected abstract Task BeatAsync();

    protected bool Misbehaves(int percent) => !_isCalm && client.Chance(percent);

    /// <summary>Waits for the next heartbeat, and sometimes for longer than the session.</summary>
    protected Task RestAsync(bool isAway) => client.PauseAsync(TimeSpan.FromMilliseconds(isAway || Misbehaves(4) ? 2 * SessionMs : 2 * HeartbeatMs));

    private async Task WorkAsync()
    {
        while (!_isStopped)
        {
            (string id, int epoch, List<int> partitions) = (MemberId, Epoch, Partitions);
            await client.PauseAsync(TimeSpan.FromMilliseconds(client.Chance(40) ? 2 * SessionMs : HeartbeatMs));
            if (partitions.Count > 0)
            {
                int partition = partitions[client.Random.Next(partitions.Count)];
                await (producer is null || client.Chance(40) ? CommitAsync(id, epoch, partition) : CommitInTransactionAsync(id, epoch, partition));
                await FetchAsync(partition);
            }
        }
    }

    private async Task CommitAsync(string id, int epoch, int partition)
    {
        long offset = ledger.NewCommit(Name, epoch, partition);
        var request = new OffsetCommitRequest
        {
            GroupId = ledger.Group,
            MemberId = id,
            GenerationIdOrMemberEpoch = epoch,
            Topics = [new() { Name = Routes.Topic, Partitions = [new() { PartitionIndex = partition, CommittedOffset = offset }] }],
        };
        var error = (await client.AskAsync(Coordinator, ApiKey.OffsetCommit, request, LastCommitVersionWithNames))?.Topics[0].Partitions[0].ErrorCode;
        client.Log($"{Name} commits {offset} for partition {partition} in epoch {epoch}: {error}");
        if (error == ErrorCode.None)
        {
            ledger.OnAccepted(offset, isVisible: true);
        }
    }

    private async Task CommitInTransactionAsync(string id, int epoch, int partition)
    {
        _producer ??= producer!();
        if (_producer.NeedsEpoch && !await _producer.InitAsync())
        {
            _producer = null;
            return;
        }

        long offset = ledger.NewCommit(Name, epoch, partition);
        client.Log($"{Name} commits {offset} for partition {partition} in epoch {epoch}, in a transaction");

        // After a refusal the producer asks for a new epoch, which aborts the transaction.
        if (await _producer.SendOffsetAsync(ledger.Group, partition, offset, id, epoch) && await _producer.EndAsync(commit: true))
        {
            ledger.OnAccepted(offset, isVisible: false);
        }
    }

    private async Task FetchAsync(int partition)
    {
        long visible = ledger.LatestVisible(partition);
        var request = new OffsetFetchRequest { GroupId = ledger.Group, Topics = [new() { Name = Routes.Topic, PartitionIndexes = [partition] }] };
        if (await client.AskAsync(Coordinator, ApiKey.OffsetFetch, request, LastFetchVersionWithOneGroup) is { Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None } fetched] }] })
        {
            ledger.OnFetched(fetched.CommittedOffset, visible);
        }
    }
}
