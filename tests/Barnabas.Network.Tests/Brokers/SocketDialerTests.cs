using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Time;

namespace Barnabas.Network.Tests.Brokers;

public sealed class SocketDialerTests : IDisposable
{
    private static readonly IPAddress Deaf = IPAddress.Parse("127.0.0.2");

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<IPAddress> _addresses = [];

    public SocketDialerTests() => _listener.Start();

    private int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose() => _listener.Dispose();

    [Fact]
    public async Task All_addresses_of_a_name_are_tried()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address.");
        _addresses.AddRange([Deaf, IPAddress.Loopback]);
        await using var connection = await Dialer().ConnectAsync("kafka", Port, new(), TestContext.Current.CancellationToken);
        Assert.False(connection.HasFailed);
        // What a certificate will have to show.
        Assert.Equal("kafka", connection.Host);
    }

    [Fact]
    public async Task Last_address_stands_in_for_a_silent_dns_but_not_for_a_name_that_is_gone()
    {
        var answer = Task.FromResult<IPAddress[]>([IPAddress.Loopback]);
        var dialer = new SocketDialer(TimeProvider.System, (_, _) => answer);
        await using var first = await ConnectAsync();

        answer = Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain));
        await using var second = await ConnectAsync();
        Assert.False(second.HasFailed);

        answer = Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));
        await Assert.ThrowsAsync<IOException>(ConnectAsync);

        Task<KafkaConnection> ConnectAsync() =>
            dialer.ConnectAsync("kafka", Port, new KafkaConnectionOptions(), TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task Name_whose_addresses_do_not_answer_is_named_with_the_reason()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address.");
        _addresses.Add(Deaf);
        var refused = await Assert.ThrowsAsync<IOException>(() => Dialer().ConnectAsync("kafka", Port, new(), TestContext.Current.CancellationToken));
        Assert.Contains($"kafka:{Port}", refused.Message, StringComparison.Ordinal);
        Assert.IsType<SocketException>(refused.InnerException);

        _addresses.Clear();
        Assert.Contains("no address", (await Assert.ThrowsAsync<IOException>(() => Dialer().ConnectAsync("kafka", Port, new(), TestContext.Current.CancellationToken))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Name_that_nobody_resolves_in_time_is_no_connection()
    {
        var dialer = new SocketDialer(TimeProvider.System, static (_, _) => new TaskCompletionSource<IPAddress[]>().Task);
        await Assert.ThrowsAsync<IOException>(() => dialer.ConnectAsync("kafka", Port, new() { ConnectTimeout = TimeSpan.FromMilliseconds(1) }, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Address_is_kept_only_if_a_broker_responds_there()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one loopback address.");
        using TcpListener proxy = new(Deaf, Port);
        proxy.Start();
        _addresses.AddRange([Deaf, IPAddress.Loopback]);
        // No time passes, so the next address never overtakes the first.
        SocketDialer dialer = new(new ManualTime(), (_, _) => Task.FromResult<IPAddress[]>([.. _addresses]));

        await (await dialer.ConnectAsync("kafka", Port, new(), default)).DisposeAsync();
        (await proxy.AcceptSocketAsync()).Dispose();

        for (int i = 0; i < 2; i++)
        {
            await using var connection = await dialer.ConnectAsync("kafka", Port, new(), default);
            using Socket broker = await _listener.AcceptSocketAsync().WaitAsync(TimeSpan.FromSeconds(30));
            MessageWriter request = new();
            request.WriteInt64(0);
            request.WriteInt32(0);
            var response = connection.SendAsync(request);
            await broker.SendAsync(new byte[] { 0, 0, 0, 4, 0, 0, 0, 0 });
            (await response).Dispose();
        }

        Assert.False(proxy.Pending());
    }

    [Fact]
    public async Task Connection_has_keep_alive()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux lists the timers of sockets.");
        await using var connection = await Dialer().ConnectAsync("127.0.0.1", Port, new(), default);

        // The third field is the remote address, and the sixth the timer, of which 02 is keep-alive.
        Assert.Contains(
            Directory.GetFiles("/proc/self/net", "tcp*").SelectMany(File.ReadLines).Select(static line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
            fields => fields[2].EndsWith($":{Port:X4}", StringComparison.Ordinal) && fields[5].StartsWith("02:", StringComparison.Ordinal));
    }

    private SocketDialer Dialer() => new(TimeProvider.System, (_, _) => Task.FromResult<IPAddress[]>([.. _addresses]));
}
