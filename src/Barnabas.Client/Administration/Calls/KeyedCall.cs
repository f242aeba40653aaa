using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Administration.Calls;

/// <summary>A call for a set of keys. Immutable.</summary>
/// <param name="Name">The call's name in messages.</param>
/// <param name="Placement">Decides which broker to ask about a key.</param>
/// <param name="AskAsync">Asks one broker about its keys. If it throws, all of them fail.</param>
internal sealed record KeyedCall<TKey, TValue>(string Name, IPlacement<TKey> Placement, Func<Ask<TKey, TValue>, Task> AskAsync)
    where TKey : notnull
{
    /// <summary>Errors to retry besides those of the placement.</summary>
    public Func<ErrorCode, bool> AlsoRetries { get; init; } = static _ => false;
}
