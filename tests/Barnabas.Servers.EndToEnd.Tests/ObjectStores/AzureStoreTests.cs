using Azure.Storage;
using Azure.Storage.Sas;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

public sealed class AzureStoreTests : CloudStoreContract, IClassFixture<Azurite>
{
    private readonly Azurite _server;

    public AzureStoreTests(Azurite server)
        : base(server) => _server = server;

    private protected override string SecretName => "storage.azure.account.key";

    private protected override string ThrottlingCode => "ServerBusy";

    private protected override string OtherSdk => "AWSSDK.Core.dll";

    [Fact]
    public async Task Aivens_connection_string_and_token_reach_the_same_container()
    {
        string endpoint = $"http://127.0.0.1:{_server.Port}/{Azurite.Account}";
        var signature = new BlobSasBuilder(BlobContainerSasPermissions.Read, DateTimeOffset.UtcNow.AddHours(1)) { BlobContainerName = StoreServer.Bucket };
        string token = signature.ToSasQueryParameters(new StorageSharedKeyCredential(Azurite.Account, Azurite.AccountKey)).ToString();
        using IObjectStore writer = await OpenWithAsync(
            ("connection.string", $"DefaultEndpointsProtocol=http;AccountName={Azurite.Account};AccountKey={Azurite.AccountKey};BlobEndpoint={endpoint}"));
        using IObjectStore reader = await OpenWithAsync(("endpoint.url", endpoint), ("sas.token", token));

        await PutAsync(writer, "key", "text");

        Assert.Equal("text", await TextAsync(reader, "key"));
        Assert.DoesNotContain("sig=", await FailsAsync(StoreFault.AccessDenied, reader.DeleteAsync("key", default)));
    }

    [Fact]
    public async Task A_key_that_is_not_base64_is_named_but_not_shown()
    {
        using IObjectStore store = await OpenAsync(_server.Url(Prefix), new Dictionary<string, string> { [SecretName] = "hunter2!" });
        string failure = await FailsAsync(StoreFault.AccessDenied, store.GetAsync("key", 10, default));
        Assert.Contains("Base64", failure);
        Assert.DoesNotContain("hunter2", failure);
    }

    private Task<IObjectStore> OpenWithAsync(params (string Key, string Value)[] login)
    {
        Dictionary<string, string> keys = login.ToDictionary(static pair => $"storage.azure.{pair.Key}", static pair => pair.Value);
        keys["storage.backend.class"] = "io.aiven.kafka.tieredstorage.storage.azure.AzureBlobStorage";
        keys["storage.azure.container.name"] = StoreServer.Bucket;
        keys["key.prefix"] = Prefix;
        return OpenAsync(new AivenKeys(keys).Address());
    }
}
