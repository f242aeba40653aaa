namespace Barnabas.Interop.Tests.Verification;

/// <summary>What the <see cref="Nemesis"/> can do to a cluster.</summary>
internal enum Fault
{
    /// <summary>SIGKILL for one node.</summary>
    Kill,

    /// <summary>SIGSTOP for one node.</summary>
    Pause,

    /// <summary>One node is cut off from the others. Clients still reach it.</summary>
    Isolate,

    /// <summary>Two nodes are cut off from each other, but not from the third.</summary>
    Separate,

    /// <summary>One node's packets are lost, but it gets those of the others.</summary>
    Silence,

    /// <summary>SIGKILL for all nodes at once.</summary>
    KillAll,
}
