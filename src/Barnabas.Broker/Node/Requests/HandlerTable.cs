using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Requests;

/// <summary>The APIs that a listener serves and lists in ApiVersions. Immutable.</summary>
internal sealed class HandlerTable
{
    private readonly IApiHandler?[] _byKey;

    public HandlerTable(IEnumerable<IApiHandler> handlers)
    {
        Handlers = [.. handlers.OrderBy(handler => handler.Key)];
        _byKey = new IApiHandler?[Handlers.Count == 0 ? 0 : (int)Handlers[^1].Key + 1];
        foreach (var handler in Handlers)
        {
            _byKey[(int)handler.Key] = handler;
        }
    }

    /// <summary>The handlers in the order of their API keys.</summary>
    public IReadOnlyList<IApiHandler> Handlers { get; }

    public IApiHandler? Find(ApiKey key) => (uint)key < (uint)_byKey.Length ? _byKey[(int)key] : null;
}
