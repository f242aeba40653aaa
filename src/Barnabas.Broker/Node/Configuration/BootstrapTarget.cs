namespace Barnabas.Broker.Configuration;

/// <summary>Where <c>controller.quorum.bootstrap.servers</c> leads.</summary>
internal enum BootstrapTarget
{
    /// <summary>No server is named, or <c>controller.quorum.voters</c> takes precedence.</summary>
    None,

    ThisNode,

    OtherNodes,

    /// <summary>The only server may be this node, but the lookup of its name has failed.</summary>
    Unresolved,
}
