using Barnabas.Protocol.Wire;

namespace Barnabas.Differential.Tests.Conversations;

/// <summary>A request that was sent and may be answered later.</summary>
/// <param name="Name">In the transcript.</param>
/// <param name="Request">As the digest describes it.</param>
/// <param name="Answer">Completes when the answer has come.</param>
internal sealed record Said<TResponse>(string Name, string Request, Task<TResponse> Answer)
    where TResponse : class, IResponse;
