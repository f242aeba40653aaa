using System.Net;
using Barnabas.Monitoring;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Metrics;

/// <summary>Serves the monitoring pages, which need no login to the console. Stateless.</summary>
internal static class MonitoringEndpoints
{
    /// <summary>Returns false if the request is for something else.</summary>
    public static async Task<bool> TryServeAsync(this MonitoringPages pages, HttpContext http)
    {
        var (request, response) = (http.Request, http.Response);
        if (request.Method is not ("GET" or "HEAD") || await pages.FindAsync(request.Path.Value, request.Headers.Authorization) is not { } page)
        {
            return false;
        }

        (response.StatusCode, response.ContentType, response.ContentLength) = ((int)page.Status, page.ContentType, page.Body.Length);
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";
        if (page.Status == HttpStatusCode.Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        // Write in chunks, because the server copies each one and keeps the copy until a slow client has read it.
        const int PieceBytes = 64 * 1024;
        for (int sent = 0; sent < page.Body.Length && !http.RequestAborted.IsCancellationRequested; sent += PieceBytes)
        {
            await response.Body.WriteAsync(page.Body.Slice(sent, Math.Min(PieceBytes, page.Body.Length - sent)));
        }

        return true;
    }
}
