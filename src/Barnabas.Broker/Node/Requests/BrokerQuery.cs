using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>A query that only brokers may send, which <see cref="TaggedQueryHandler"/> enforces.</summary>
internal abstract class BrokerQuery(int tag) : TaggedQuery(tag)
{
    public abstract IResponse Refuse(string reason);
}
