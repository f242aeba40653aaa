using Barnabas.Memory;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tests.Tls;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Serving;

public sealed class MemoryBudgetTests : IAsyncDisposable
{
    private const int MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly MemoryBudget _memory;
    private readonly TestServer _server;

    public MemoryBudgetTests()
    {
        _memory = new MemoryBudget(128 * MiB, Threads.System, _time);
        _server = new TestServer(_memory, ScriptedProcessor.Echo, _time);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData((int)MemoryUse.Requests)]
    [InlineData((int)MemoryUse.Groups)]
    public void One_owner_gets_most_of_a_pool_and_leaves_room_for_the_next(int number)
    {
        var use = (MemoryUse)number;
        Assert.NotNull(_memory.TryReserve("alice", use, _memory.MaxShare(use)));
        Assert.Null(_memory.TryReserve("alice", use, 3 * MiB));
        Assert.NotNull(_memory.TryReserve("bob", use, 3 * MiB));
        Assert.Equal(use == MemoryUse.Requests, _memory.HasRoom("alice", use, MiB));
    }

    [Fact]
    public async Task An_owner_whose_new_work_waits_can_finish_begun_work_but_cannot_shut_out_others()
    {
        const int Piece = 16 << 10;
        Assert.NotNull(_memory.TryReserve("alice", MemoryUse.Requests, _memory.MaxShare(MemoryUse.Requests)));
        while (_memory.HasRoom("alice", MemoryUse.Requests, Piece))
        {
            await _memory.ReserveAsync("alice", MemoryUse.Requests, Piece, CancellationToken.None);
        }

        long begun = 0;
        while (_memory.TryReserve("alice", MemoryUse.Requests, Piece) is not null)
        {
            begun += Piece;
        }

        Assert.InRange(begun, MiB, long.MaxValue);
        Assert.True(_memory.HasRoom("bob", MemoryUse.Requests, MiB));
    }

    [Fact]
    public void Stored_state_takes_more_than_half_of_the_heap_and_work_makes_way_meanwhile()
    {
        using (MemoryLease? stored = _memory.TryReserve("alice", MemoryUse.Groups, 150 * MiB))
        {
            Assert.NotNull(stored);
            Assert.True(_memory.HasRoom("bob", MemoryUse.Requests, 30 * MiB));
            Assert.False(_memory.HasRoom("bob", MemoryUse.Requests, 48 * MiB));
        }

        Assert.True(_memory.HasRoom("bob", MemoryUse.Requests, 48 * MiB));
    }

    [Fact]
    public async Task A_request_waits_for_room_while_small_ones_and_those_of_the_cluster_pass()
    {
        MemoryLease others = UseUp();
        using FrameClient producer = _server.Attach(1), node = _server.Attach(2);
        await producer.SendAsync(Request(ApiKey.Produce, 20_000));
        await UntilAsync(() => _memory.Waits == 1);

        foreach (byte[] request in new[] { Request(ApiKey.Produce, 1000), Request(ApiKey.Fetch, 20_000), Request(ApiKey.Heartbeat, 20_000) })
        {
            await node.SendAsync(request);
            Assert.Equal(request, await node.ReceiveAsync());
        }

        others.Dispose();
        Assert.Equal(20_000, (await producer.ReceiveAsync())?.Length);
        await UntilAsync(() => _memory.Holdings() is []);
    }

    [Fact]
    public async Task A_request_that_gets_no_room_in_time_is_refused_with_the_limit()
    {
        using MemoryLease others = UseUp();
        using FrameClient client = _server.Attach(1);
        await client.SendAsync(Request(ApiKey.Produce, 20_000));
        Task<byte[]?> response = client.ReceiveAsync();
        await Wait.UntilEndAsync(response, () => _time.Advance(TimeSpan.FromMilliseconds(_memory.Waits * 100)));

        Assert.Null(await response);
        Assert.Contains("64 MiB of 64 MiB", await _server.Log.LineAsync("memory budget"));
    }

    [Fact]
    public async Task Peers_that_stall_keep_their_memory_only_until_it_is_short()
    {
        using FrameClient reader = _server.Attach(1), sender = _server.Attach(2), idle = _server.Attach(3);
        await reader.SendAsync(Request(ApiKey.Produce, 200_000));
        await sender.SendRawAsync(0, 16, 0, 0);
        MemoryHolding[] held = [new("10.0.0.2", MemoryUse.Requests, MiB), new("10.0.0.1", MemoryUse.Responses, (MiB / 4) + Transport.SmallPiece)];
        await UntilAsync(() => _memory.Holdings().Take(2).SequenceEqual(held));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(3, _server.Server.ConnectionCount);

        using MemoryLease? first = _memory.TryReserve("alice", MemoryUse.Requests, 24 * MiB);
        await Wait.UntilAsync(
            () => Task.FromResult(_memory.TryReserve("alice", MemoryUse.Requests, 24 * MiB) is not null),
            () => _time.Advance(MemoryBudget.ShortageInterval),
            mostMoves: 200);
        await idle.SendAsync([1]);
        Assert.Equal([1], await idle.ReceiveAsync());
    }

    [Fact]
    public async Task A_slow_upload_keeps_its_memory_and_the_request_behind_it_waits_for_a_minute()
    {
        // A piece is larger than the pipe, so the server has counted some of it when its send returns.
        using FrameClient slow = _server.Attach(1, capacity: 1024), next = _server.Attach(2);
        byte[][] pieces = [.. FrameClient.Frame(Request(ApiKey.Produce, 600_000)).Chunk(20_000)];
        await slow.SendRawAsync(pieces[0]);
        MemoryLease others = UseUp();
        await next.SendAsync(Request(ApiKey.Produce, 20_000));
        await UntilAsync(() => _memory.WantedBytes() > 0);
        foreach (byte[] piece in pieces[1..^1])
        {
            _time.Advance(MemoryBudget.ShortageInterval);
            await slow.SendRawAsync(piece);
        }

        others.Dispose();
        await slow.SendRawAsync(pieces[^1]);
        Assert.Equal(600_000, (await slow.ReceiveAsync())?.Length);
        Assert.Equal(20_000, (await next.ReceiveAsync())?.Length);
    }

    [Fact]
    public async Task Peers_that_only_trickle_are_closed_but_no_more_of_them_than_needed()
    {
        using FrameClient small = _server.Attach(1), large = _server.Attach(1);
        await small.SendRawAsync(0, 16, 0, 0);
        await large.SendRawAsync(2, 0, 0, 0);
        await UntilAsync(() => _memory.UsedOf(BudgetPool.Work) == 33 * MiB);
        Task waiting = _memory.ReserveAsync("10.0.0.1", MemoryUse.Requests, 20 * MiB, default).AsTask();
        for (int check = 0; check <= PeerProgress.StallTimeout / MemoryBudget.ShortageInterval; check++)
        {
            await large.SendRawAsync(new byte[100]);
            _time.Advance(MemoryBudget.ShortageInterval);
        }

        await waiting.Bounded();
        _time.Advance(MemoryBudget.ShortageInterval);
        await small.SendRawAsync(new byte[MiB]);
        Assert.Equal(MiB, (await small.ReceiveAsync())?.Length);
    }

    [Fact]
    public async Task A_peer_that_stalls_gives_up_the_records_that_their_source_keeps_in_memory()
    {
        using var file = new TestFile(MiB) { IsInMemory = true };
        var processor = new ScriptedProcessor();
        await using var server = new TestServer(_memory, processor, _time);
        using FrameClient client = server.Attach(1);
        await client.SendAsync([1]);
        InboundRequest request = await processor.NextAsync();
        request.Complete(FileRegionTests.Response(file.Region(0, MiB)));
        Assert.InRange(request.ResponseMemory, MiB, 2 * MiB);

        using MemoryLease others = UseUp();
        await Wait.UntilAsync(
            () => Task.FromResult(_memory.TryReserve("alice", MemoryUse.Requests, MiB) is null && file.OpenRegions == 0),
            () => _time.Advance(MemoryBudget.ShortageInterval),
            mostMoves: 200);
    }

    [Fact]
    public async Task Remote_reads_at_their_limit_cost_only_the_peers_that_stall_with_remote_records()
    {
        using var file = new TestFile(MiB) { IsInMemory = true };
        var processor = new ScriptedProcessor();
        await using var server = new TestServer(_memory, processor, _time);
        using FrameClient local = server.Attach(1), remote = server.Attach(2);
        await local.SendAsync([1]);
        (await processor.NextAsync()).Complete(ScriptedProcessor.Response(new byte[MiB]));
        await remote.SendAsync([1]);
        (await processor.NextAsync()).Complete(FileRegionTests.Response(file.Region(0, MiB)));

        await FillAsync(MemoryUse.RemoteReads);
        await Wait.UntilAsync(
            () => Task.FromResult(_memory.TryReserve("alice", MemoryUse.RemoteReads, MiB) is null && file.OpenRegions == 0),
            () => _time.Advance(MemoryBudget.ShortageInterval),
            mostMoves: 200);

        Assert.False(_memory.IsShort);
        Assert.Equal(MiB, (await local.ReceiveAsync())?.Length);
    }

    [Fact]
    public async Task An_admitted_request_is_parsed_although_others_have_taken_the_last_room()
    {
        var processor = new ScriptedProcessor();
        await using var server = new TestServer(_memory, processor, _time);
        using FrameClient client = server.Attach(1);
        await client.SendAsync(Request(ApiKey.Produce, 20_000));
        InboundRequest request = await processor.NextAsync();

        using MemoryLease others = UseUp();
        bool[] granted = [request.Memory.TryReserve(4000), request.Memory.TryReserve(4000)];
        request.CompleteWithoutResponse();
        Assert.Equal([true, false], granted);
    }

    [Fact]
    public async Task Requests_of_up_to_two_shares_take_turns_and_larger_ones_are_refused()
    {
        using FrameClient first = _server.Attach(1), second = _server.Attach(2), larger = _server.Attach(3);
        await first.SendRawAsync(6, 0, 0, 0);
        await UntilAsync(() => _memory.UsedOf(BudgetPool.Work) > 0);
        await second.SendRawAsync(6, 0, 0, 0);
        await UntilAsync(() => _memory.Waits == 1);
        await larger.SendRawAsync(6, 0, 0, 1);
        Assert.Null(await larger.ReceiveAsync());
        Assert.True(_memory.HasRoom("10.0.0.1", MemoryUse.Requests, MiB));

        first.Dispose();
        await UntilAsync(() => _memory.Holdings() is [{ Owner: "10.0.0.2" }]);
    }

    [Fact]
    public async Task Small_requests_do_not_starve_a_large_one_of_the_same_owner()
    {
        await FillAsync(MemoryUse.Requests);
        using MemoryLease? large = _memory.TryReserve("alice", MemoryUse.Requests, 3 * MiB);
        Assert.NotNull(large);
        Assert.Null(_memory.TryReserve("alice", MemoryUse.Requests, 3 * MiB));
    }

    [Theory]
    [InlineData((int)MemoryUse.Fetches, (int)MemoryUse.Requests)]
    [InlineData((int)MemoryUse.Requests, (int)MemoryUse.Fetches)]
    [InlineData((int)MemoryUse.SendBuffers, (int)MemoryUse.Requests)]
    [InlineData((int)MemoryUse.RemoteReads, (int)MemoryUse.Requests)]
    [InlineData((int)MemoryUse.FetchSessions, (int)MemoryUse.Groups)]
    [InlineData((int)MemoryUse.Groups, (int)MemoryUse.Transactions)]
    [InlineData((int)MemoryUse.Groups, (int)MemoryUse.ShareSessions)]
    [InlineData((int)MemoryUse.Groups, (int)MemoryUse.Requests)]
    public async Task One_use_leaves_its_owner_room_for_another(int full, int other)
    {
        await FillAsync((MemoryUse)full);
        Assert.True(_memory.HasRoom("alice", (MemoryUse)other, 2 * MiB));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_arrive_intact_whether_or_not_there_is_room_for_send_buffers(bool isCrowded)
    {
        using var file = new TestFile(300_000);
        var processor = new ScriptedProcessor();
        await using var server = new TestServer(_memory, processor, _time);
        using MemoryLease others = _memory.Open("others", MemoryUse.SendBuffers);
        others.ForceGrow(isCrowded ? 16 * MiB : 0);
        using FrameClient client = server.Attach(1);
        await client.SendAsync([1]);

        MessageWriter response = ScriptedProcessor.Response([]);
        using var expected = new MessageWriter();
        foreach (int length in new[] { 16_384, 9000, 9000, 300_000, 1 })
        {
            response.WriteRecords(new RecordData(file.Region(0, length)), flexible: false, "records");
            expected.WriteRecords(new RecordData(file.Content[..length]), flexible: false, "records");
        }

        (await processor.NextAsync()).Complete(response);
        await UntilAsync(() => _memory.Holdings().Count(static held => held.Owner == "10.0.0.1") == (isCrowded ? 1 : 2));
        Assert.InRange(_memory.Holdings().Single(static held => held.Use == MemoryUse.Responses).Bytes, 1, 40_000);
        Assert.Equal(expected.WrittenSpan.ToArray(), await client.ReceiveAsync());
        await UntilAsync(() => _memory.UsedOf(BudgetPool.Work) == others.Bytes);
        Assert.Equal(0, _memory.Refusals);
    }

    [Fact]
    public async Task Tls_sends_a_large_response_without_room_for_its_buffers()
    {
        using MemoryLease others = _memory.Open("others", MemoryUse.SendBuffers);
        others.ForceGrow(16 * MiB);
        var bench = new TlsBench { Memory = _memory };
        await using TestServer server = bench.Start();
        await using KafkaConnection connection = await bench.ConnectAsync(server.Port);
        byte[] body = new byte[300_000];
        new Random(1).NextBytes(body);
        Assert.Equal(body, (await TlsBench.AskAsync(connection, body))[..body.Length]);
    }

    private static Task UntilAsync(Func<bool> reached) => Wait.UntilAsync(() => Task.FromResult(reached()));

    private static byte[] Request(ApiKey key, int size) => [0, (byte)key, .. new byte[size - 2]];

    private async Task FillAsync(MemoryUse use)
    {
        while (_memory.HasRoom("alice", use, MiB))
        {
            await _memory.ReserveAsync("alice", use, MiB, default);
        }
    }

    private MemoryLease UseUp()
    {
        MemoryLease lease = _memory.Open("others", MemoryUse.Responses);
        lease.ForceGrow(_memory.LimitOf(BudgetPool.Work));
        return lease;
    }
}
