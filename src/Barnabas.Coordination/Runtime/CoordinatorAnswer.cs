using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Runtime;

/// <summary>A coordinator's answer: a response, or an error that has no response (<c>NOT_COORDINATOR</c>, a failed append).</summary>
internal readonly record struct CoordinatorAnswer<TResponse>(ErrorCode Error, TResponse? Response)
    where TResponse : class;
