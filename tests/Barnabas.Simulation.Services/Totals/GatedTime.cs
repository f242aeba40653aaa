namespace Barnabas.Simulation.Services.Totals;

/// <summary>The clock of a process that can be frozen: time goes on, but timers fire only while the gate is open.</summary>
internal sealed class GatedTime(Gate gate) : TimeProvider
{
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => System.CreateTimer(
        _ => gate.Opened.ContinueWith(
            _ => callback(state), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default),
        null,
        dueTime,
        period);
}
