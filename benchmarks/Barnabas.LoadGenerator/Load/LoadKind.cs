namespace Barnabas.LoadGenerator.Load;

/// <summary>What a scenario does.</summary>
public enum LoadKind
{
    /// <summary>Sends batches; latency is from send to acknowledgement.</summary>
    Produce,

    /// <summary>Reads a filled topic again and again; latency is that of a request.</summary>
    Fetch,

    /// <summary>Sends single records at a fixed rate; latency is from send to arrival at a long-polling reader.</summary>
    EndToEnd,

    /// <summary>Members of groups that only say that they live; latency is that of a heartbeat.</summary>
    Heartbeat,

    /// <summary>A new connection for each request; latency includes the handshakes.</summary>
    Connect,

    /// <summary>
    /// Share consumers accept batches that are sent at a fixed rate; latency is from send to arrival, and each settled record counts as a request.
    /// Or they work off a backlog, and latency is that of a fetch.
    /// </summary>
    Queue,

    /// <summary>Groups commit one offset after the other; latency is that of a commit.</summary>
    Commit,
}
