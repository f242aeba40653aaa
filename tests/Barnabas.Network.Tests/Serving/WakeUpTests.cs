using System.Collections.Concurrent;
using Barnabas.Network.Tests.Support;
using Barnabas.Threading;

namespace Barnabas.Network.Tests.Serving;

public sealed class WakeUpTests
{
    [Fact]
    public async Task Requests_that_arrive_together_are_all_handled_before_anybody_is_woken()
    {
        ConcurrentQueue<string> events = [];
        await using var server = new TestServer(new ScriptedProcessor(request =>
        {
            events.Enqueue("request");
            WakeUps.Run(_ => events.Enqueue("wake-up"), request);
            ScriptedProcessor.Answer(request);
        }));
        using FrameClient client = await server.ConnectAsync(TransportKind.Memory);

        await client.SendAsync([1], [2]);
        await client.ReceiveAsync();

        Assert.Equal(["request", "request", "wake-up", "wake-up"], events);
    }

    [Theory, BothTransports]
    public async Task Wake_up_does_not_wait_for_a_request_that_holds_up_its_connection(TransportKind kind)
    {
        var woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = new TestServer(new ScriptedProcessor(request =>
        {
            WakeUps.Run(_ => woken.TrySetResult(), request);
            request.HoldNextUntil(woken.Task);
            ScriptedProcessor.Answer(request);
        }));
        using FrameClient client = await server.ConnectAsync(kind);

        await client.SendAsync([1], [2]);

        Assert.Equal([1], await client.ReceiveAsync());
        Assert.Equal([2], await client.ReceiveAsync());
    }

    [Theory, BothTransports]
    public async Task Wake_up_survives_the_failure_of_its_connection(TransportKind kind)
    {
        var woken = new Counter();
        await using var server = new TestServer(new ScriptedProcessor(request =>
        {
            WakeUps.Run(_ => woken.Increment(), request);
            throw new InvalidOperationException("The handler fails.");
        }));
        using FrameClient client = await server.ConnectAsync(kind);

        await client.SendAsync([1], [2]);

        await woken.ReachesAsync(1);
        Assert.Equal(1, woken.Value);
    }
}
