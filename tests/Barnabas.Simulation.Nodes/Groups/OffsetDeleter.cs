using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Groups;

/// <summary>
/// Commits an offset for a group without members, and deletes it or the group. A fetch has to return the result of the last acknowledged change, or of a change without
/// an acknowledgement, which may take effect at any time.
/// </summary>
internal sealed class OffsetDeleter(Client client, Routes routes, TransactionLedger ledger)
{
    private const string Group = "temporary";
    private const long NoOffset = -1;

    private readonly HashSet<long> _uncertain = [];
    private long _expected = NoOffset;
    private long _commits;
    private bool _isStopped;

    public bool HasStopped { get; private set; }

    private int Coordinator => routes.GroupCoordinatorOf(Group);

    public void Start() => client.Start(async () =>
    {
        while (!_isStopped)
        {
            await client.PauseAsync(TimeSpan.FromSeconds(1));
            long offset = _expected == NoOffset || client.Chance(50) ? _commits++ : NoOffset;
            ErrorCode? error = await (offset != NoOffset ? CommitAsync(offset) : client.Chance(50) ? DeleteOffsetAsync() : DeleteGroupAsync());
            client.Log($"sets the offset of {Group} to {offset}: {error}");
            if (error == ErrorCode.None)
            {
                _expected = offset;
            }
            else
            {
                _uncertain.Add(offset);
            }

            await client.PauseAsync(TimeSpan.FromSeconds(1));
            await CheckAsync();
        }

        HasStopped = true;
    });

    public void Stop() => _isStopped = true;

    private async Task<ErrorCode?> CommitAsync(long offset)
    {
        var request = new OffsetCommitRequest { GroupId = Group, Topics = [new() { Name = Routes.Topic, Partitions = [new() { CommittedOffset = offset }] }] };
        return (await client.AskAsync(Coordinator, ApiKey.OffsetCommit, request, Member.LastCommitVersionWithNames))?.Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<ErrorCode?> DeleteOffsetAsync()
    {
        var request = new OffsetDeleteRequest { GroupId = Group, Topics = [new() { Name = Routes.Topic, Partitions = [new() { PartitionIndex = 0 }] }] };
        var response = await client.AskAsync(Coordinator, ApiKey.OffsetDelete, request);
        return response?.ErrorCode == ErrorCode.None ? response.Topics[0].Partitions[0].ErrorCode : response?.ErrorCode;
    }

    private async Task<ErrorCode?> DeleteGroupAsync() =>
        (await client.AskAsync(Coordinator, ApiKey.DeleteGroups, new DeleteGroupsRequest { GroupsNames = [Group] }))?.Results[0].ErrorCode;

    private async Task CheckAsync()
    {
        var request = new OffsetFetchRequest { GroupId = Group, Topics = [new() { Name = Routes.Topic, PartitionIndexes = [0] }] };
        if (await client.AskAsync(Coordinator, ApiKey.OffsetFetch, request, Member.LastFetchVersionWithOneGroup)
                is { ErrorCode: ErrorCode.None, Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None, CommittedOffset: var offset }] }] }
            && offset != _expected && !_uncertain.Contains(offset))
        {
            ledger.Report(Anomaly.StaleOffset, $"{Group} has offset {offset} instead of {_expected}");
        }
    }
}
