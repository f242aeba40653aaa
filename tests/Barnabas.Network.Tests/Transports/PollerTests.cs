using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports.Polling;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Network.Tests.Transports;

/// <summary>All connections share one polling thread.</summary>
public sealed class PollerTests
{
    private const string PollingThread = "sockets";
    private const byte Hang = 1;

    private readonly SocketServerOptions _options = new() { Pollers = new Pollers(1) };

    public PollerTests() => Assert.SkipUnless(LinuxPaths.AreOn, "Only Linux has epoll.");

    [Fact]
    public async Task Requests_that_hang_on_the_polling_thread_hold_up_no_other_connection()
    {
        using var thaw = new ManualResetEventSlim();
        var stuck = new Counter();
        var processor = new ScriptedProcessor(request =>
        {
            // A request that has arrived before its connection waits for it runs on the thread pool.
            if (request.Frame.Span[0] == Hang && Thread.CurrentThread.Name == PollingThread)
            {
                stuck.Increment();
                thaw.Wait(Bounds.Patience * 2);
            }

            ScriptedProcessor.Answer(request);
        });
        await using var server = new TestServer(processor, _options);
        using var bystander = await server.ConnectAsync(TransportKind.Socket);
        List<(FrameClient Client, Task<byte[]?> Response)> waiting = [];
        try
        {
            for (int count = 1; count <= 3; count++)
            {
                var client = await server.ConnectAsync(TransportKind.Socket);
                waiting.Add((client, await SendUntilStuckAsync(client, stuck.ReachesAsync(count))));
                await client.SendAsync([2], [3]);
                for (byte round = 10; round < 20; round++)
                {
                    await bystander.SendAsync([round]);
                    Assert.Equal(round, Assert.Single((await bystander.ReceiveAsync())!));
                }
            }
        }
        finally
        {
            thaw.Set();
        }

        foreach (var (client, response) in waiting)
        {
            Assert.Equal(Hang, Assert.Single((await response)!));
            Assert.Equal(2, Assert.Single((await client.ReceiveAsync())!));
            Assert.Equal(3, Assert.Single((await client.ReceiveAsync())!));
            client.Dispose();
        }
    }

    [Fact]
    public async Task Frames_larger_than_the_buffers_of_the_socket_arrive_whole()
    {
        await using var server = new TestServer(new ScriptedProcessor(ScriptedProcessor.Answer), _options);
        using var client = await FrameClient.ConnectAsync("127.0.0.1", server.Port, receiveBufferBytes: 50_000);
        byte[] frame = new byte[12 << 20];
        new Random(1).NextBytes(frame);

        await client.SendAsync(frame);
        client.CloseSending();

        byte[]? echo = await client.ReceiveAsync();
        Assert.True(frame.AsSpan().SequenceEqual(echo));
        Assert.Null(await client.ReceiveAsync());
    }

    [Fact]
    public async Task The_end_of_the_stream_is_noticed_when_it_arrives_with_the_last_request()
    {
        await using var server = new TestServer(new ScriptedProcessor(ScriptedProcessor.Answer), _options);
        for (int round = 0; round < 100; round++)
        {
            using var client = await server.ConnectAsync(TransportKind.Socket);
            await client.SendAsync([7]);
            client.CloseSending();

            Assert.Equal(7, Assert.Single((await client.ReceiveAsync())!));
            Assert.Null(await client.ReceiveAsync());
        }
    }

    [Fact]
    public async Task Stop_ends_a_connection_that_waits_for_a_request()
    {
        var server = new TestServer(new ScriptedProcessor(ScriptedProcessor.Answer), _options);
        using var client = await server.ConnectAsync(TransportKind.Socket);
        await client.SendAsync([7]);
        Assert.Equal(7, Assert.Single((await client.ReceiveAsync())!));

        await server.DisposeAsync().AsTask().Bounded();

        Assert.Null(await client.ReceiveAsync());
    }

    private static async Task<Task<byte[]?>> SendUntilStuckAsync(FrameClient client, Task stuck)
    {
        while (true)
        {
            await client.SendAsync([Hang]);
            var response = client.ReceiveAsync();
            if (await Task.WhenAny(response, stuck) == stuck)
            {
                await stuck;
                return response;
            }

            Assert.Equal(Hang, Assert.Single((await response)!));
        }
    }
}
