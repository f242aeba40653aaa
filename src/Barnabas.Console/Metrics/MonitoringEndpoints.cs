using System.Net;
using Barnabas.Memory;
using Barnabas.Monitoring;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Metrics;

/// <summary>Serves the monitoring pages, which need no login to the console. Stateless.</summary>
internal static class MonitoringEndpoints
{
    /// <summary>Returns false if the request is for something else.</summary>
    public static async Task<bool> TryServeAsync(this MonitoringPages pages, HttpContext http)
    {
        var (request, response) = (http.Request, http.Response);
        using MonitoringPage? page = request.Method is "GET" or "HEAD"
            ? await pages.FindAsync(request.Path.Value, request.Headers.Authorization)
            : null;
        if (page is null)
        {
            return false;
        }

        (response.StatusCode, response.ContentType, response.ContentLength) = ((int)page.Status, page.ContentType, page.Length);
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        if (page.Status == HttpStatusCode.Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        using MemoryLease lease = HttpTransfer.Of(http).OpenLease();
        if (page.Length > HttpTransfer.PieceBytes)
        {
            lease.Grow(page.Length);
        }

        foreach (ReadOnlyMemory<byte> piece in page.Pieces)
        {
            await response.Body.WriteAsync(piece);
        }

        return true;
    }
}
