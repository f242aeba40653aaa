namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The values of AcknowledgeTypes in ShareFetch and ShareAcknowledge.</summary>
internal enum AcknowledgeType : sbyte
{
    Gap,
    Accept,
    Release,
    Reject,
    Renew,
}
