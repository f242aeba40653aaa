namespace Barnabas.Broker.Authentication;

/// <summary>A mechanism that a listener offers. Its longest session is <c>connections.max.reauth.ms</c>, or 0 for no limit. Immutable.</summary>
internal sealed record OfferedMechanism(string Name, Func<ILoginExchange> Begin, long MaxSessionMs)
{
    /// <summary>Returns how long a session lasts: until the limit or the credential's expiry, whichever comes first; 0 if there is neither.</summary>
    public long SessionMs(TimeSpan? credentialLeft) => credentialLeft is { } left
        ? Math.Clamp((long)left.TotalMilliseconds, 1, MaxSessionMs > 0 ? MaxSessionMs : long.MaxValue)
        : Math.Max(MaxSessionMs, 0);
}
