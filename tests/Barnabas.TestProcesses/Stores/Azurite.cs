using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace Barnabas.Tests.Processes;

/// <summary>Azurite, Microsoft's emulator of Azure Blob Storage.</summary>
public sealed class Azurite : StoreServer
{
    public const string Account = "test";
    public const string AccountKey = "dGVzdC1zZWNyZXQ=";

    private const string ApiVersion = "2023-11-03";

    private static readonly string Script =
        Path.Combine(Repository.Root, "artifacts", "npm", "azurite", "node_modules", "azurite", "dist", "src", "blob", "main.js");

    public override IReadOnlyDictionary<string, string> Credentials { get; } =
        new Dictionary<string, string> { ["storage.azure.account.key"] = AccountKey };

    protected override string? Missing => File.Exists(Script) && Tool.OnPath("node") ? null : "Azurite";

    public override string Url(string prefix, string bucket = Bucket, int? port = null) =>
        $"azure://{bucket}/{prefix}?account={Account}&endpoint=http://127.0.0.1:{port ?? Port}/{Account}";

    protected override ProcessStartInfo Describe(string directory)
    {
        Directory.CreateDirectory(Path.Combine(directory, "blobs"));

        // Its telemetry is on by default.
        string[] arguments =
        [
            Script, "--blobHost", "127.0.0.1", "--blobPort", $"{Port}", "--location", "blobs",
            "--disableTelemetry", "--skipApiVersionCheck", "--silent",
        ];
        return Tool.Describe("node", arguments, new Dictionary<string, string> { ["AZURITE_ACCOUNTS"] = $"{Account}:{AccountKey}" });
    }

    protected override async Task<bool> TryPrepareAsync(HttpClient http)
    {
        // Shared Key: the verb, eleven standard headers that are empty here, Azure's own headers, and the resource.
        string date = $"{DateTime.UtcNow:R}";
        string signed = $"PUT{new string('\n', 12)}x-ms-date:{date}\nx-ms-version:{ApiVersion}\n/{Account}/{Account}/{Bucket}\nrestype:container";
        byte[] signature = HMACSHA256.HashData(Convert.FromBase64String(AccountKey), Encoding.UTF8.GetBytes(signed));

        using var request = new HttpRequestMessage(HttpMethod.Put, $"http://127.0.0.1:{Port}/{Account}/{Bucket}?restype=container");
        request.Headers.Add("x-ms-date", date);
        request.Headers.Add("x-ms-version", ApiVersion);
        request.Headers.TryAddWithoutValidation("Authorization", $"SharedKey {Account}:{Convert.ToBase64String(signature)}");
        using HttpResponseMessage response = await http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, $"Azurite did not create the container: {await response.Content.ReadAsStringAsync()}");
        return true;
    }
}
