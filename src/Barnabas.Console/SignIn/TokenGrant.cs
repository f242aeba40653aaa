using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Client.Security;
using Barnabas.Protocol.Diagnostics;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.SignIn;

/// <summary>
/// Keeps a session's access token fresh. The grant ends when the provider refuses a refresh, or when the token expires before another one is accepted.
/// Thread-safe.
/// </summary>
internal sealed partial class TokenGrant : IAsyncDisposable
{
    private static readonly TimeSpan MinRefreshInterval = TimeSpan.FromSeconds(1), MaxRefreshInterval = TimeSpan.FromHours(1);

    private static readonly string NoRefreshToken = "The identity provider has issued no refresh token. "
        + $"Allow refresh tokens for the console there, or add offline_access to {ListenersConfigs.ConsoleOidcScopes}.";

    private readonly CancellationTokenSource _stopping = new();
    private readonly OidcClient _provider;
    private readonly Func<string, Task<AcceptedToken>> _check;
    private readonly string? _scopes;
    private readonly ILogger _logger;
    private readonly Task _refreshing;
    private volatile AcceptedToken _current;
    private volatile bool _isRefused;

    // Only the loop uses it.
    private string? _refreshToken;

    public TokenGrant(AcceptedToken first, ProviderTokens issued, OidcClient provider, Func<string, Task<AcceptedToken>> check, TimeProvider time, ILogger logger)
    {
        _current = first;
        _refreshToken = issued.Refresh;
        _scopes = issued.Scopes;
        _provider = provider;
        _check = check;
        _logger = logger;
        _refreshing = KeepRefreshingAsync(time);
        if (issued.Refresh is null)
        {
            LogNotRefreshed(logger, PrintableText.Line(User), first.Token.ExpiresAt, NoRefreshToken);
        }
    }

    public string User => _current.User;

    public bool HasEnded => _isRefused || _current.TimeLeft <= TimeSpan.Zero;

    /// <summary>Cancelled when the session is closed. Work that has connections of its own must stop then.</summary>
    public CancellationToken Closed => _stopping.Token;

    /// <summary>The token for a login at a broker.</summary>
    public Task<OAuthToken> CurrentAsync(CancellationToken cancellation) => Task.FromResult(_current.Token);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _refreshing;
    }

    private async Task KeepRefreshingAsync(TimeProvider time)
    {
        try
        {
            while (_refreshToken is not null && !HasEnded)
            {
                // After a failure, the attempts come closer together as the expiry nears.
                long ticks = Math.Clamp(_current.TimeLeft.Ticks / 2, MinRefreshInterval.Ticks, MaxRefreshInterval.Ticks);
                await Task.Delay(TimeSpan.FromTicks(ticks), time, _stopping.Token);
                if (!HasEnded)
                {
                    await RefreshAsync(_refreshToken);
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The session has ended.
        }
        catch (Exception e)
        {
            End($"the refresh failed with {e.GetType().Name}");
        }

        _refreshToken = null;
    }

    private async Task RefreshAsync(string refreshToken)
    {
        try
        {
            var (tokens, error) = await _provider.RefreshAsync(refreshToken, _scopes, _stopping.Token);
            if (tokens is null)
            {
                End($"the identity provider refused the refresh with {error}");
                return;
            }

            // Kept even if the listener refuses the access token for now, as it may while it lacks the provider's newest key.
            _refreshToken = tokens.Refresh ?? refreshToken;
            var next = await _check(tokens.Access).WaitAsync(_stopping.Token);
            if (next.User != User)
            {
                End($"the new token names {next.User}");
            }
            else if (!HasEnded)
            {
                _current = next;
                LogRefreshed(_logger, PrintableText.Line(User), next.Token.ExpiresAt);
            }
        }
        catch (Refusal e)
        {
            LogNotRefreshed(_logger, PrintableText.Line(User), _current.Token.ExpiresAt, ProviderSignIn.Printable(e.Message));
        }
    }

    private void End(string reason)
    {
        LogEnded(_logger, PrintableText.Line(User), ProviderSignIn.Printable(reason));
        _isRefused = true;
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The console has refreshed the token of User:{User} until {End:u}")]
    private static partial void LogRefreshed(ILogger logger, string user, DateTimeOffset end);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The console has no new token for User:{User}, whose session ends at {End:u} without one. {Reason}")]
    private static partial void LogNotRefreshed(ILogger logger, string user, DateTimeOffset end, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The console's session of User:{User} has ended: {Reason}")]
    private static partial void LogEnded(ILogger logger, string user, string reason);
}
