using Barnabas.Client.Clusters;

namespace Barnabas.Client.Tests.Clusters;

public sealed class InlineAwaitTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_caller_continues_on_the_same_thread_even_if_the_task_completes_during_the_suspension(bool completesFirst)
    {
        var source = new TaskCompletionSource();
        int? thread = null;
        if (completesFirst)
        {
            source.SetResult();
        }

        new InlineAwait(source.Task).OnCompleted(() => thread = Environment.CurrentManagedThreadId);
        source.TrySetResult();

        Assert.Equal(Environment.CurrentManagedThreadId, thread);
    }
}
