using System.Net.Http.Headers;
using Barnabas.Protocol.Telemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;

namespace Barnabas.Monitoring;

/// <summary>
/// Sends the metrics that clients have pushed to a collector. OpenTelemetry's library exports only instruments, and cannot free those that clients would name,
/// so this class uses just its settings. Used by one loop.
/// </summary>
internal sealed class ClientMetricsExport(OtlpExporterOptions options, Resource resource, TimeProvider time) : IDisposable
{
    /// <summary>Keeps a request below the 4 MiB that collectors commonly accept.</summary>
    private const int PointsPerRequest = 1000;

    private HttpClient? _http;

    /// <summary>Returns whether the collector has accepted all points.</summary>
    public async Task<bool> SendAsync(List<MetricPoint> points)
    {
        foreach (var some in points.Chunk(PointsPerRequest))
        {
            byte[] body = OtlpWriter.Write(resource.Attributes.Select(static one => KeyValuePair.Create(one.Key, $"{one.Value}")), some, time.GetUtcNow());
            using HttpRequestMessage request = new(HttpMethod.Post, options.Endpoint) { Content = new ByteArrayContent(body) };
            request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/x-protobuf");
            foreach (string header in Uri.UnescapeDataString(options.Headers ?? "").Split(','))
            {
                if (header.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value])
                {
                    request.Headers.TryAddWithoutValidation(name, value);
                }
            }

            try
            {
                using var response = await (_http ??= options.HttpClientFactory())
                    .SendAsync(request, HttpCompletionOption.ResponseHeadersRead).ConfigureAwait(false);
                if (!response.IsSuccessStatusCode)
                {
                    return false;
                }
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
            {
                return false;
            }
        }

        return true;
    }

    public void Dispose() => _http?.Dispose();
}
