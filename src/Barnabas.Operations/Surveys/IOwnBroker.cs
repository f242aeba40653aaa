using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Surveys;

/// <summary>A broker in this process, which can be queried without a connection. Thread-safe.</summary>
internal interface IOwnBroker
{
    /// <summary>Whether <see cref="AskAsync"/> may be used for this API now.</summary>
    bool Answers(ApiKey api);

    Task<IResponse> AskAsync(IRequest request, short highestVersion, CancellationToken cancellation);
}
