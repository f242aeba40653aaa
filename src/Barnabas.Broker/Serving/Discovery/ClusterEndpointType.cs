namespace Barnabas.Broker.Discovery;

/// <summary>Whether a client asks for the addresses of brokers or of controllers (KIP-919), with the number in the protocol.</summary>
internal enum ClusterEndpointType : sbyte
{
    Broker = 1,
    Controller = 2,
}
