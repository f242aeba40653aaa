using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Schemas;

/// <summary>Answers a <see cref="RegistryQuery"/>, which only brokers may send because it can name any principal. Thread-safe.</summary>
internal sealed class RegistryQueryHandler(Func<RegistryQuery, Task<RegistryReply>> answer) : BrokerQuery(ExtensionTags.Registry)
{
    public override IResponse Refuse(string reason) => new RegistryReply(ErrorCode.ClusterAuthorizationFailed, reason).ToResponse();

    public override async ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        RegistryQuery query = RegistryQuery.Of(request)!;
        context.ReleaseBody();
        return (await answer(query).ConfigureAwait(false)).ToResponse();
    }
}
