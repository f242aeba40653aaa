using System.Text.Json.Nodes;

namespace Barnabas.Kubernetes.Tests.Rig;

/// <summary>An <c>httpGet</c> probe of one run of a container. A probe that the container lacks always passes.</summary>
internal sealed class Probe(JsonNode? probe, string address, HttpClient http)
{
    private DateTimeOffset _due = TimeProvider.System.GetUtcNow() + (probe?["initialDelaySeconds"]).Seconds();
    private int _failures;

    /// <summary>Null until the probe has succeeded once, or has reached its threshold of failures.</summary>
    public bool? Passes { get; private set; } = probe is null ? true : null;

    public async Task RunIfDueAsync()
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        if (probe is null || now < _due)
        {
            return;
        }

        _due = now + probe["periodSeconds"].Seconds();
        JsonNode target = probe["httpGet"] ?? throw new NotSupportedException($"Not supported: {probe}");
        using var timeout = new CancellationTokenSource(probe["timeoutSeconds"].Seconds());
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{target["scheme"]}://{address}:{target["port"]}{target["path"]}");
        request.Headers.ConnectionClose = true;
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, timeout.Token);
            response.EnsureSuccessStatusCode();
            _failures = 0;
            Passes = true;
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            if (++_failures >= (int)probe["failureThreshold"]!)
            {
                Passes = false;
            }
        }
    }
}
