namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>How long a poll waits for records before the loop attends to its other work.</summary>
internal static class PollTimes
{
    /// <summary>Bounds the delay of a resume or a replay.</summary>
    public static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(250);

    /// <summary>While handlers run: bounds the delay of their commits.</summary>
    public static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(50);
}
