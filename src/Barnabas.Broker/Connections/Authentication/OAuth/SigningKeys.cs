using System.Text.Json.Nodes;
using Barnabas.Broker.Background;
using Barnabas.Network.Brokers;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Protocol.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.Tokens;
using static Barnabas.Broker.Configuration.Definitions.SaslConfigs;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>
/// The public keys of an identity provider (JWKS). They are fetched at the start, and again when a login finds them stale or names an unknown key. While the
/// provider is down, the last keys stay in use. Thread-safe.
/// </summary>
internal sealed class SigningKeys
{
    private readonly SaslSettings _settings;
    private readonly ProviderEndpoint _endpoint;
    private readonly ILogger _logger;
    private readonly NodeTasks _tasks;
    private readonly double _refreshMs;

    /// <summary>The shortest time between two fetches, so that tokens with made-up key ids cannot flood the provider.</summary>
    private readonly double _backoffMs;
    private readonly Lock _gate = new();

    // Guarded by _gate.
    private SigningKey[] _keys = [];
    private Task _fetching;
    private long _attemptedMs;
    private long _fetchedMs;
    private bool _isFailing;

    public SigningKeys(SaslSettings settings, ILogger logger, NodeTasks tasks)
    {
        _settings = settings;
        _logger = logger;
        _tasks = tasks;
        _endpoint = new(settings, SaslOAuthBearerJwksEndpointUrl.Name);
        _refreshMs = settings.Number(SaslOAuthBearerJwksEndpointRefreshMs.Name) ?? 0;
        _backoffMs = settings.Number(SaslOAuthBearerJwksEndpointRetryBackoffMaxMs.Name) ?? 0;
        _fetching = StartFetch();
    }

    /// <summary>Returns all keys, after an attempt to fetch the one that a token names.</summary>
    /// <param name="id">The key that the token names, if any.</param>
    /// <exception cref="IOException">There are none.</exception>
    public async ValueTask<SigningKey[]> GetAsync(string? id)
    {
        Task fetching;
        lock (_gate)
        {
            long now = _settings.Time.MonotonicMs;
            bool isKnown = Array.Exists(_keys, key => id is null || key.Id == id);
            bool isFresh = now - _fetchedMs < _refreshMs;
            if (!(isKnown && isFresh) && _fetching.IsCompleted && now - _attemptedMs >= _backoffMs)
            {
                _fetching = StartFetch();
            }

            if (isKnown && (isFresh || _isFailing))
            {
                return _keys;
            }

            fetching = _fetching;
        }

        await _settings.Threads.Share(fetching).ConfigureAwait(false);
        lock (_gate)
        {
            return _keys.Length > 0 ? _keys : throw new IOException($"there are no keys from {_endpoint}");
        }
    }

    private Task StartFetch() => _tasks.IsStopping
        ? Task.CompletedTask
        : _tasks.RunAsync("fetching the keys of the identity provider", () => _tasks.Threads.Run(FetchAsync));

    private async Task FetchAsync()
    {
        SigningKey[]? keys = null;
        try
        {
            keys = Parse(await _endpoint.GetAsync(_tasks.Stopping).ConfigureAwait(false));
        }
        catch (Exception e) when (!_tasks.IsStop(e))
        {
            AuthenticationLog.NoSigningKeys(_logger, e.Message);
        }
        finally
        {
            lock (_gate)
            {
                _attemptedMs = _settings.Time.MonotonicMs;
                _isFailing = keys is null;
                if (keys is not null)
                {
                    (_keys, _fetchedMs) = (keys, _attemptedMs);
                }
            }
        }
    }

    private SigningKey[] Parse(byte[] json)
    {
        string problem = $"{_endpoint} holds no key set: set it to the provider's jwks_uri.";
        try
        {
            // An empty set counts: the provider has withdrawn its keys.
            string text = TextFile.Decode(json);
            return JsonNode.Parse(text) is JsonObject set && set["keys"] is JsonArray
                ? [.. new JsonWebKeySet(text).Keys.Select(static key => new SigningKey(key))]
                : throw new IOException(problem);
        }
        catch (Exception e) when (e is not IOException)
        {
            // The parsers throw exceptions of many types, such as InvalidOperationException for a lone surrogate in a name.
            throw new IOException(problem, e);
        }
    }
}
