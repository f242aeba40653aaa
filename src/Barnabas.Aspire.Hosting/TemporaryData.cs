using Microsoft.Extensions.Logging;

namespace Barnabas.Aspire.Hosting;

/// <summary>A broker's data directory for one run of the AppHost, whose container deletes it after the resources have stopped.</summary>
internal sealed partial class TemporaryData(ILogger<TemporaryData> logger) : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("barnabas-aspire-").FullName;

    public void Dispose()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            NotDeleted(Path, e.Message);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "The broker's temporary data in {Path} could not be deleted: {Reason}")]
    private partial void NotDeleted(string path, string reason);
}
