namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>A share session, from its request with epoch 0.</summary>
internal sealed class SessionHistory(Process process, string member)
{
    public Process Process => process;

    public string Member => member;

    /// <summary>
    /// Says how one of its locks was broken. That is allowed if its connection has closed, which cannot be seen from outside, so it becomes an
    /// anomaly only when the broker accepts the session's next request.
    /// </summary>
    public string? BrokenLock { get; set; }
}
