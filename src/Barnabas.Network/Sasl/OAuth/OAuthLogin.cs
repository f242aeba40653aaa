using System.Text;
using Barnabas.Network.Brokers;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>
/// Logs in with OAUTHBEARER (RFC 7628). Connections share a token until most of its lifetime is over; the next login then gets a new one. Thread-safe.
/// </summary>
internal sealed class OAuthLogin(SaslSettings settings, Func<CancellationToken, Task<BearerToken>> source) : SaslLogin(settings)
{
    private const char Separator = '\u0001';

    /// <summary>The minimum age at which a rejected token is replaced, so that a client with wrong settings does not flood its identity provider.</summary>
    private static readonly TimeSpan MinTokenAge = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan TokenTimeout = TimeSpan.FromSeconds(25);

    private readonly double _refreshFactor = settings.Number("sasl.login.refresh.window.factor") ?? 0.8;
    private readonly Turn _turn = new(settings.Threads);
    private volatile BearerToken? _refused;

    // Guarded by _turn.
    private BearerToken? _token;
    private DateTimeOffset _obtainedAt;
    private long _obtainedMs;

    public override string Remedy => "check the token's issuer, audience and signing key against the broker's sasl.oauthbearer.* keys, and that the clocks agree";

    public override async Task RunAsync(ISaslChannel channel, CancellationToken cancellation)
    {
        BearerToken token = await TokenAsync(cancellation).ConfigureAwait(false);
        string extensions = string.Concat(token.Extensions.Select(static pair => $"{pair.Key}={pair.Value}{Separator}"));
        byte[] complaint = await channel.ExchangeAsync(Encoding.UTF8.GetBytes($"n,,{Separator}auth=Bearer {token.Value}{Separator}{extensions}{Separator}")).ConfigureAwait(false);
        if (complaint.Length > 0)
        {
            _refused = token;
            // The broker reports the failure once its error challenge is acknowledged.
            await channel.ExchangeAsync([(byte)Separator]).ConfigureAwait(false);
            throw new SaslException($"{channel.Host} refused the token: {Remedy}.");
        }
    }

    private async Task<BearerToken> TokenAsync(CancellationToken cancellation)
    {
        await _turn.TakeAsync(cancellation).ConfigureAwait(false);
        try
        {
            DateTimeOffset now = Settings.Time.GetUtcNow();
            long nowMs = Settings.Time.MonotonicMs;
            // The wall clock may have been set back, and the monotonic one may stop while the machine sleeps.
            var age = TimeSpan.FromMilliseconds(Math.Max((now - _obtainedAt).TotalMilliseconds, nowMs - _obtainedMs));
            if (_token is not { ExpiresAt: { } end } || age >= (end - _obtainedAt) * _refreshFactor || (_token == _refused && age >= MinTokenAge))
            {
                _token = await source(cancellation).WaitAsync(TokenTimeout, Settings.Time, cancellation).ConfigureAwait(false);
                (_obtainedAt, _obtainedMs) = (now, nowMs);
            }

            return _token;
        }
        catch (Exception e) when (e is not SaslException && !cancellation.IsCancellationRequested)
        {
            // A source that has never worked is probably misconfigured. One that has worked is expected to come back.
            string message = $"There is no token for the OAUTHBEARER login: {e.Message}";
            return _token is null ? throw new SaslException(message, cause: e)
                : _token.ExpiresAt > Settings.Time.GetUtcNow() ? _token
                : throw new IOException(message);
        }
        finally
        {
            _turn.Pass();
        }
    }
}
