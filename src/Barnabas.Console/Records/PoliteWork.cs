namespace Barnabas.WebConsole.Records;

/// <summary>
/// Times a stretch of work, and offers the processor to other threads on the way. A thread that wakes up behind a busy one may otherwise wait for the end of
/// its time slice. Owned by one thread.
/// </summary>
internal sealed class PoliteWork(ReadBudget budget)
{
    private static readonly TimeSpan LongestTurn = TimeSpan.FromMicroseconds(40);

    private TimeSpan _turnBegan = budget.Now, _earlierTurns;

    /// <summary>Without the time that was given to others.</summary>
    public TimeSpan Spent => _earlierTurns + (budget.Now - _turnBegan);

    /// <summary>Call it often; it yields only when a turn is over.</summary>
    public void GiveWay()
    {
        if (budget.Now - _turnBegan > LongestTurn)
        {
            _earlierTurns = Spent;
            Thread.Yield();
            _turnBegan = budget.Now;
        }
    }
}
