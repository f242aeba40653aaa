using Barnabas.Broker.Tests.Embedding;
using Barnabas.Memory;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>What a broker still does, and what it refuses, when a pool of its memory budget is used up.</summary>
public sealed class FullBudgetTests : IAsyncLifetime
{
    private EmbeddedBroker _broker = null!;

    private MemoryBudget Memory => _broker.Broker.Memory;

    public async ValueTask InitializeAsync()
    {
        _broker = await EmbeddedBroker.StartAsync();
        await _broker.CreateTopicAsync("orders");
    }

    public ValueTask DisposeAsync() => _broker.DisposeAsync();

    [Fact]
    public async Task Groups_commit_and_are_deleted_but_do_not_grow()
    {
        await _broker.CallAsync(new FindCoordinatorRequest { Key = "old" }, 3);
        await Wait.UntilAsync(async () => await CommitAsync("old", "") == ErrorCode.None);
        Assert.Contains(Memory.Holdings(), static held => held is { Owner: "127.0.0.1", Use: MemoryUse.Groups });

        using MemoryLease others = UseUpState();
        Assert.Equal(ErrorCode.None, await CommitAsync("old", ""));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await CommitAsync("old", "longer"));
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, await CommitAsync("new", ""));
        var join = new JoinGroupRequest { GroupId = "old", SessionTimeoutMs = 10_000, ProtocolType = "x", Protocols = [new() { Name = "x" }] };
        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (await _broker.CallAsync(join, 5)).ErrorCode);

        Assert.Equal(ErrorCode.None, (await _broker.CallAsync(new DeleteGroupsRequest { GroupsNames = ["old"] }, 2)).Results[0].ErrorCode);
        await Wait.UntilAsync(() => Task.FromResult(!Holds(MemoryUse.Groups)), AdvanceClock, mostMoves: 100);
    }

    [Fact]
    public async Task Known_transactional_ids_start_but_no_new_ones()
    {
        await _broker.CallAsync(new FindCoordinatorRequest { Key = "old", KeyType = 1 }, 3);
        await Wait.UntilAsync(async () => await StartAsync("old") == ErrorCode.None);

        using MemoryLease others = UseUpState();
        Assert.Equal(ErrorCode.None, await StartAsync("old"));
        await Wait.UntilAsync(async () => await StartAsync("new") == ErrorCode.CoordinatorNotAvailable);

        async Task<ErrorCode> StartAsync(string id) =>
            (await _broker.CallAsync(new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 1000 }, 4)).ErrorCode;
    }

    [Fact]
    public async Task A_session_that_cannot_grow_ends_and_its_consumer_fetches_without_one()
    {
        await _broker.ProduceAsync("orders", "a");
        FetchRequest full = EmbeddedBroker.FetchRequestOf("orders", 0);
        full.SessionEpoch = 0;
        FetchRequest more = EmbeddedBroker.FetchRequestOf("payments", 0);
        more.SessionEpoch = 1;
        more.SessionId = (await _broker.CallAsync(full, 12)).SessionId;
        Assert.Contains(Memory.Holdings(), static held => held.Use == MemoryUse.FetchSessions);

        using MemoryLease others = UseUpState();
        Assert.Equal(ErrorCode.FetchSessionIdNotFound, (await _broker.CallAsync(more, 12)).ErrorCode);
        FetchResponse response = await _broker.CallAsync(full, 12);
        Assert.Equal(0, response.SessionId);
        Assert.Equal(["a"], EmbeddedBroker.ValuesOf(response));
        Assert.DoesNotContain(Memory.Holdings(), static held => held.Use == MemoryUse.FetchSessions);
    }

    [Fact]
    public async Task A_small_request_is_served_unless_its_parsed_form_is_large()
    {
        using MemoryLease others = UseUp(MemoryUse.Responses);
        Assert.Equal(ErrorCode.None, (await _broker.ProduceAsync("orders", "a")).ErrorCode);
        Assert.Equal(["a"], await _broker.ReadAsync("orders", 0));
        Assert.Equal(0, Memory.Refusals);

        await Assert.ThrowsAnyAsync<IOException>(() => _broker.CallAsync(new DescribeGroupsRequest { Groups = [.. Enumerable.Repeat("", 500)] }, 5));
        Assert.Equal(1, Memory.Refusals);
    }

    [Fact]
    public async Task A_fetch_of_many_partitions_waits_for_room()
    {
        await _broker.ProduceAsync("orders", "a");
        await _broker.ReadAsync("orders", 0);
        MemoryLease others = UseUp(MemoryUse.Responses);
        Task<FetchResponse> fetching = _broker.CallAsync(WideFetch(maxWaitMs: 0), 12);
        await Wait.UntilAsync(() => Task.FromResult(Memory.Waits > 0 || fetching.IsCompleted));
        others.Dispose();
        Assert.Equal(["a"], EmbeddedBroker.ValuesOf(await fetching));
    }

    [Fact]
    public async Task A_long_poll_returns_its_memory_when_its_client_has_gone()
    {
        KafkaConnection connection = await _broker.ConnectAsync();
        await EmbeddedBroker.CallAsync(connection, WideFetch(maxWaitMs: 0), 12);
        Task fetching = EmbeddedBroker.CallAsync(connection, WideFetch(int.MaxValue), 12);
        await Wait.UntilAsync(() => Task.FromResult(Holds(MemoryUse.Fetches)));
        await connection.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => fetching);
        await Wait.UntilAsync(() => Task.FromResult(Memory.UsedOf(BudgetPool.Work) == 0), AdvanceClock, mostMoves: 30);
    }

    [Fact]
    public async Task A_long_poll_is_answered_early_when_memory_is_short()
    {
        using MemoryLease others = UseUp(MemoryUse.Responses);
        Task<FetchResponse> fetching = _broker.CallAsync(EmbeddedBroker.FetchRequestOf("orders", 0, maxWaitMs: int.MaxValue), 12);
        await Wait.UntilAsync(() => Task.FromResult(IsRefused() && fetching.IsCompleted), AdvanceClock, mostMoves: 30);
        Assert.Empty(EmbeddedBroker.ValuesOf(await fetching));

        bool IsRefused() => Memory.TryReserve("alice", MemoryUse.Requests, 1) is null;
    }

    [Fact]
    public async Task Described_configurations_are_counted_before_they_are_encoded()
    {
        // This response takes less than a connection's allowance when encoded, but its objects take more.
        var request = new DescribeConfigsRequest
        {
            Resources = [.. Enumerable.Range(0, 2).Select(static _ => new DescribeConfigsRequest.DescribeConfigsResource { ResourceType = 2, ResourceName = "orders" })],
        };
        using var encoded = new MessageWriter();
        (await _broker.CallAsync(request, 4)).Encode(encoded, 4);
        Assert.InRange(encoded.Position, 2000, 4000);

        using MemoryLease others = UseUp(MemoryUse.Responses);
        await Assert.ThrowsAnyAsync<IOException>(() => _broker.CallAsync(request, 4));
    }

    [Fact]
    public async Task A_coordinator_copies_no_state_without_room_and_the_client_retries()
    {
        await _broker.CallAsync(new FindCoordinatorRequest { Key = "any" }, 3);
        for (int group = 0; group < 120; group++)
        {
            await Wait.UntilAsync(async () => await CommitAsync($"{group}", "") == ErrorCode.None);
        }

        await Wait.UntilAsync(async () => (await _broker.CallAsync(new ListGroupsRequest(), 3)).Groups.Count == 120);
        using MemoryLease others = UseUp(MemoryUse.Responses);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (await _broker.CallAsync(new ListGroupsRequest(), 3)).ErrorCode);
    }

    /// <summary>Its frame fits into a connection's allowance, but its parsed form does not.</summary>
    private static FetchRequest WideFetch(int maxWaitMs)
    {
        FetchRequest request = EmbeddedBroker.FetchRequestOf("orders", 0, maxWaitMs: maxWaitMs);
        request.Topics[0].Partitions = [.. Enumerable.Repeat(request.Topics[0].Partitions[0], 100)];
        return request;
    }

    private bool Holds(MemoryUse use) => Memory.Holdings().Exists(held => held.Use == use && held.Owner != "others");

    private void AdvanceClock() => _broker.Time.Advance(TimeSpan.FromMilliseconds(100));

    /// <summary>Each kind of stored state keeps some room of its own, however much the others take.</summary>
    private MemoryLease UseUpState()
    {
        UseUp(MemoryUse.Groups);
        UseUp(MemoryUse.Transactions);
        return UseUp(MemoryUse.ShareSessions);
    }

    private MemoryLease UseUp(MemoryUse use)
    {
        MemoryLease lease = Memory.Open("others", use);
        lease.ForceGrow(Memory.Limit);
        return lease;
    }

    private async Task<ErrorCode> CommitAsync(string group, string metadata)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            Topics = [new() { Name = "orders", Partitions = [new() { CommittedOffset = 1, CommittedMetadata = metadata }] }],
        };
        return (await _broker.CallAsync(request, 8)).Topics[0].Partitions[0].ErrorCode;
    }
}
