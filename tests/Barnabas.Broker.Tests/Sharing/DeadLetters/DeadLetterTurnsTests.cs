using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Sharing.DeadLetters;

public sealed class DeadLetterTurnsTests
{
    [Fact]
    public async Task A_group_does_not_wait_for_all_ranges_of_another()
    {
        DeadLetterTurns turns = new(1, Threads.System);
        await turns.EnterAsync("slow");
        Task[] slow = [turns.EnterAsync("slow"), turns.EnterAsync("slow"), turns.EnterAsync("slow")];
        List<Task> waiting = [slow[0], turns.EnterAsync("other"), slow[1], slow[2]];

        while (waiting.Count > 0)
        {
            turns.Leave();
            Assert.Same(waiting[0], await Task.WhenAny(waiting));
            waiting.RemoveAt(0);
            Assert.DoesNotContain(waiting, static turn => turn.IsCompleted);
        }

        turns.Leave();
        Assert.True(turns.EnterAsync("slow").IsCompleted);
    }
}
