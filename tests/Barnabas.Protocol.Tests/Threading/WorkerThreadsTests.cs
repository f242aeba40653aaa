using Barnabas.Threading;

namespace Barnabas.Protocol.Tests.Threading;

public sealed class WorkerThreadsTests
{
    [Fact]
    public async Task Work_runs_even_if_the_process_cannot_start_a_thread()
    {
        var threads = new WorkerThreads("test", static () => 1) { Start = static _ => throw new InsufficientMemoryException() };
        TaskCompletionSource first = new(), second = new();

        threads.Post(first.SetResult);
        threads.Post(second.SetResult);

        await Task.WhenAll(first.Task, second.Task).WaitAsync(TimeSpan.FromSeconds(60), TimeProvider.System);
    }
}
