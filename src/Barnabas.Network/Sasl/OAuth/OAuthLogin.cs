using System.Text;
using Barnabas.Network.Brokers;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>
/// Logs in with OAUTHBEARER (RFC 7628). Connections share a token until most of its lifetime is over. The next login then requests
/// a new one, and waits for that only if the old one is no longer valid. Thread-safe.
/// </summary>
internal sealed class OAuthLogin(SaslSettings settings, Func<CancellationToken, Task<BearerToken>> source) : SaslLogin(settings)
{
    private const char Separator = '\u0001';

    /// <summary>The minimum age at which a rejected token is replaced, so that a client with wrong settings does not flood its identity provider.</summary>
    private static readonly TimeSpan MinTokenAge = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan TokenTimeout = TimeSpan.FromSeconds(25);

    /// <summary>A token with less time left may expire on its way to the broker.</summary>
    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromSeconds(2);

    private readonly double _refreshFactor = settings.Number("sasl.login.refresh.window.factor") ?? 0.8;
    private readonly Lock _gate = new();
    private volatile BearerToken? _refused;

    // Guarded by _gate.
    private Task<(BearerToken? Token, Exception? Failure)>? _request;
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

    /// <exception cref="SaslException">The provider refuses the client, which is final.</exception>
    /// <exception cref="IOException">Any other failure. The caller connects again after its backoff.</exception>
    private async Task<BearerToken> TokenAsync(CancellationToken cancellation)
    {
        Task<(BearerToken? Token, Exception? Failure)> request;
        lock (_gate)
        {
            // The wall clock may have been set back, and the monotonic one may stop while the machine sleeps.
            var age = TimeSpan.FromMilliseconds(
                Math.Max((Settings.Time.GetUtcNow() - _obtainedAt).TotalMilliseconds, Settings.Time.MonotonicMs - _obtainedMs));
            TimeSpan lifetime = (_token?.ExpiresAt ?? _obtainedAt) - _obtainedAt;
            BearerToken? valid = lifetime - age > MinTimeLeft && (_token != _refused || age < MinTokenAge) ? _token : null;
            if (valid is not null && age < lifetime * _refreshFactor)
            {
                return valid;
            }

            request = _request is { IsCompleted: false } running ? running : RequestAsync();
            _request = request;
            if (valid is not null)
            {
                return valid;
            }
        }

        var (token, failure) = await request.WaitAsync(cancellation).ConfigureAwait(false);
        return token ?? throw (failure is SaslException
            ? new SaslException(failure.Message, cause: failure)
            : new IOException($"There is no token for the OAUTHBEARER login: {failure!.Message}"));
    }

    /// <summary>Outlives the login that has started it, so it returns its failure instead of throwing.</summary>
    private async Task<(BearerToken? Token, Exception? Failure)> RequestAsync()
    {
        DateTimeOffset now = Settings.Time.GetUtcNow();
        long nowMs = Settings.Time.MonotonicMs;
        using var timeout = new CancellationTokenSource(TokenTimeout, Settings.Time);
        try
        {
            BearerToken token = await source(timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false);
            lock (_gate)
            {
                _token = token;
                _obtainedAt = now;
                _obtainedMs = nowMs;
            }

            return (token, null);
        }
        catch (Exception failure)
        {
            return (null, timeout.IsCancellationRequested ? new TimeoutException($"Getting one took over {TokenTimeout.TotalSeconds} s.") : failure);
        }
    }
}
