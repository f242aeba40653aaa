using System.ComponentModel;

namespace Barnabas.Broker.Cluster;

/// <summary>The identity of this broker: its <c>node.id</c>, and the cluster id in text form. Immutable.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BrokerIdentity(int NodeId, string ClusterId);
