namespace Barnabas.Interop.Tests.Differential;

/// <summary>The controllers of Apache Kafka 4.3 and of the target.</summary>
public sealed class ControllerPeers() : PeerPair(BrokerKind.Apache, asksControllers: true);
