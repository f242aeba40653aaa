using System.ComponentModel;

namespace Barnabas.Broker.Cluster;

/// <summary>Whether a client asks for the addresses of brokers or of controllers (KIP-919), with the number in the protocol.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum ClusterEndpointType : sbyte
{
    Broker = 1,
    Controller = 2,
}
