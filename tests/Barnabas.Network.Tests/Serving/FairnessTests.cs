using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports;
using Barnabas.Threading;

namespace Barnabas.Network.Tests.Serving;

public sealed class FairnessTests
{
    [Theory]
    [InlineData(100, 130, 2)]
    [InlineData(16 * 1024, 50, 3)]
    [InlineData(1024 * 1024, 4, 4)]
    public async Task Connection_that_never_has_to_wait_gives_up_its_thread(int frameBytes, int frames, int turns)
    {
        var threads = new CountingThreads();
        var processor = new ScriptedProcessor(static request => request.Complete(ScriptedProcessor.Response([])));
        await using var server = new TestServer(processor, new SocketServerOptions { Threads = threads });
        var (near, far) = InMemoryTransport.CreatePair(FrameClient.Address(1), FrameClient.Address(0), 8 << 20);
        using var client = FrameClient.Over(near);
        await client.SendAsync([.. Enumerable.Repeat(new byte[frameBytes], frames)]);

        server.Server.Serve(server.Server.Endpoints[0], far);

        await processor.Processed.ReachesAsync(frames);
        await threads.Yields.ReachesAsync(turns);
    }

    private sealed class CountingThreads : Threads
    {
        public Counter Yields { get; } = new();

        public override void Post(Action work) => System.Post(work);

        public override Action<Action> Pool(string name, Func<int> limit) => System.Pool(name, limit);

        public override Task Run(string name, IEnumerable<Task> loop) => System.Run(name, loop);

        public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => System.ForEach(items, limit, work);

        public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => System.Delay(delay, time, cancellation);

        public override Task CancelAsync(CancellationTokenSource source) => System.CancelAsync(source);

        public override ValueTask Yield()
        {
            Yields.Increment();
            return System.Yield();
        }
    }
}
