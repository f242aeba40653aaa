using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Connecting;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Connecting;

/// <summary>The attempts are tasks that the test completes; nothing connects.</summary>
public sealed class AddressRaceTests
{
    private static readonly IPAddress[] Addresses = [IPAddress.IPv6Loopback, IPAddress.Loopback];
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<string>[] _attempts = [new(), new()];
    private readonly ConcurrentQueue<CancellationToken> _started = [];
    private readonly TaskCompletionSource<string> _closed = new();

    [Fact]
    public async Task Second_address_starts_after_250_ms_and_a_late_first_connection_is_closed()
    {
        var race = RunAsync();
        _time.Advance(TimeSpan.FromMilliseconds(249));
        Assert.Single(_started);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _attempts[1].SetResult("second");

        Assert.Equal((Addresses[1], "second"), await race);
        await Poll.UntilAsync("the first attempt to be cancelled", Bound, () => _started.First().IsCancellationRequested);
        _attempts[0].SetResult("first");
        Assert.Equal("first", await _closed.Task.WaitAsync(Bound));
    }

    [Fact]
    public async Task Slow_first_address_can_still_win()
    {
        var race = RunAsync();
        _time.Advance(AddressRace.HeadStart);
        await Poll.UntilAsync("the second attempt", Bound, () => _started.Count == 2);
        _attempts[1].SetException(new SocketException((int)SocketError.ConnectionRefused));
        _attempts[0].SetResult("first");

        Assert.Equal((Addresses[0], "first"), await race);
    }

    [Fact]
    public async Task Quick_first_address_is_the_only_one_tried()
    {
        _attempts[0].SetResult("first");

        Assert.Equal((Addresses[0], "first"), await RunAsync());
        _time.Advance(AddressRace.HeadStart);
        Assert.Single(_started);
    }

    [Theory]
    [InlineData(SocketError.TimedOut, SocketError.ConnectionRefused, SocketError.TimedOut)]
    [InlineData(SocketError.ConnectionRefused, SocketError.TimedOut, SocketError.TimedOut)]
    [InlineData(SocketError.ConnectionRefused, SocketError.AddressNotAvailable, SocketError.ConnectionRefused)]
    [InlineData(SocketError.AddressNotAvailable, SocketError.ConnectionRefused, SocketError.ConnectionRefused)]
    public async Task Failure_starts_the_next_at_once_and_the_most_telling_is_reported(SocketError first, SocketError second, SocketError reported)
    {
        _attempts[0].SetException(new SocketException((int)first));
        _attempts[1].SetException(new SocketException((int)second));

        Assert.Equal(reported, (await Assert.ThrowsAsync<SocketException>(() => RunAsync())).SocketErrorCode);
    }

    [Fact]
    public async Task Cancelled_race_starts_no_further_attempt()
    {
        using var cancellation = new CancellationTokenSource();
        var race = RunAsync(cancellation.Token);
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => race);
        Assert.True(Assert.Single(_started).IsCancellationRequested);
    }

    private Task<(IPAddress, string)> RunAsync(CancellationToken cancellation = default) => AddressRace.RunAsync(
        Addresses,
        (address, lost) =>
        {
            _started.Enqueue(lost);
            return _attempts[Array.IndexOf(Addresses, address)].Task;
        },
        unwanted =>
        {
            _closed.SetResult(unwanted);
            return ValueTask.CompletedTask;
        },
        Threads.System,
        _time,
        cancellation).WaitAsync(Bound, CancellationToken.None);
}
