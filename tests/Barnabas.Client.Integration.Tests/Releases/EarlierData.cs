using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;

namespace Barnabas.Client.Integration.Tests.Releases;

/// <summary>A copy of a data directory that an earlier release wrote, and what is in it. tests/data/README.md describes the archives.</summary>
internal sealed class EarlierData : IDisposable
{
    private readonly string _copy;

    private EarlierData(string copy)
    {
        _copy = copy;
        Expected = JsonSerializer.Deserialize<Expectation>(File.ReadAllText(Path.Combine(copy, "expected.json")), JsonSerializerOptions.Web)!;
    }

    public static string Folder { get; } = Repository.Data("released");

    public string LogDirectory => Path.Combine(_copy, "data");

    public Expectation Expected { get; }

    public static TheoryData<string> Archives() => [.. Directory.GetFiles(Folder, "*.tar.gz").Select(static path => Path.GetFileName(path)).Order()];

    public static EarlierData Unpack(string archive)
    {
        string copy = Directory.CreateTempSubdirectory("barnabas-earlier-").FullName;
        using var zipped = new GZipStream(File.OpenRead(Path.Combine(Folder, archive)), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(zipped, copy, overwriteFiles: false);
        return new(copy);
    }

    public void Dispose() => Directory.Delete(_copy, recursive: true);
}

/// <summary>What an archive's <c>expected.json</c> says, by partition, by group and by topic.</summary>
internal sealed record Expectation(Dictionary<string, ExpectedPartition> Topics, Dictionary<string, Dictionary<string, long>> Groups, Dictionary<string, Dictionary<string, string>> Configs);

/// <summary>Of a compacted topic only the last value of each key is certain.</summary>
internal sealed record ExpectedPartition(long LogStart, long End, int? Records, long CrcOfAll, long LastValueOfEachKeyCrc);
