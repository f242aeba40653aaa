namespace Barnabas.Broker.Hosting;

/// <summary>The identity of this broker: its <c>node.id</c>, and the cluster id in text form. Immutable.</summary>
internal sealed record BrokerIdentity(int NodeId, string ClusterId);
