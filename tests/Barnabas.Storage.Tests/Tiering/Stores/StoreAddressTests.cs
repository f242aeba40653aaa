using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tests.Tiering.Stores;

public sealed class StoreAddressTests
{
    private const string Backends = "storage.backend.class=io.aiven.kafka.tieredstorage.storage.";

    [Fact]
    public void A_directory_is_a_url_or_a_path()
    {
        string path = OperatingSystem.IsWindows() ? @"D:\tiered data" : "/mnt/tiered data";
        string url = OperatingSystem.IsWindows() ? "file:///D:/tiered%20data" : "file:///mnt/tiered%20data";
        Assert.Equal(new DirectoryAddress(path), StoreAddress.Parse(path));
        Assert.Equal(new DirectoryAddress(path), StoreAddress.Parse(url));
    }

    [Fact]
    public void An_s3_url_with_an_endpoint_uses_paths_unless_it_says_otherwise()
    {
        var amazon = new S3Address("logs") { KeyPrefix = "eu/prod/", Region = "eu-west-1" };
        S3Address other = amazon with { Endpoint = new Uri("http://127.0.0.1:9000"), IsPathStyle = true };

        Assert.Equal(new S3Address("logs"), StoreAddress.Parse("s3://logs"));
        Assert.Equal(amazon, StoreAddress.Parse("s3://logs/eu/prod?region=eu-west-1"));
        Assert.Equal(other, StoreAddress.Parse("s3://logs/eu/prod/?region=eu-west-1&endpoint=http://127.0.0.1:9000"));
        Assert.Equal(
            other with { IsPathStyle = false, StorageClass = "STANDARD_IA" },
            StoreAddress.Parse("s3://logs/eu/prod?endpoint=http%3A%2F%2F127.0.0.1%3A9000&path-style=false&storage-class=STANDARD_IA&region=eu-west-1"));
    }

    [Fact]
    public void Azure_has_two_forms()
    {
        var expected = new AzureAddress("logs") { KeyPrefix = "prod/", Account = "shop" };
        Assert.Equal(expected, StoreAddress.Parse("azure://logs/prod?account=shop"));
        Assert.Equal(
            expected with { Endpoint = new Uri("https://shop.blob.core.windows.net") },
            StoreAddress.Parse("https://shop.blob.core.windows.net/logs/prod"));
    }

    [Theory]
    [InlineData("tiered", "absolute path")]
    [InlineData("gs://logs", "Google Cloud Storage")]
    [InlineData("https://example.org/logs", "no kind of store")]
    [InlineData("s3:///prod", "the bucket is missing")]
    [InlineData("s3://logs/a/../b", "the prefix")]
    [InlineData("s3://logs?region=a&region=b", "exactly one value")]
    [InlineData("s3://logs?endpoint=127.0.0.1:9000", "https://")]
    [InlineData("D:\tiered", "write D:/tiered")]
    [InlineData("s3://logs/prod # the live cluster", "comment")]
    [InlineData("s3://logs/prod&region=eu-west-1", "question mark")]
    [InlineData("s3://logs?storage-class=DEEP_ARCHIVE", "cannot read")]
    [InlineData("s3://logs?encryption=AES256&kms-key=k", "encryption must be")]
    [InlineData("s3://logs?kms-key=a%0Ab", "kms-key must be")]
    [InlineData("azure://logs", "account is missing")]
    [InlineData("s3://id:hunter2@logs", "credentials do not belong")]
    [InlineData("s3://id:hunter2/x@logs", "the bucket")]
    [InlineData("s3://logs?secret=hunter2", "credentials do not belong")]
    [InlineData("s3://logs?endpoint=http://id:hunter2@127.0.0.1", "credentials")]
    [InlineData("https://shop.blob.core.windows.net/logs?sig=hunter2", "credentials do not belong")]
    public void A_wrong_url_is_explained_without_quoting_it(string url, string reason)
    {
        string message = Assert.Throws<FormatException>(() => StoreAddress.Parse(url)).Message;
        Assert.Contains(reason, message);
        Assert.DoesNotContain("hunter2", message);
    }

    [Fact]
    public void Aivens_prefix_gets_no_slash_and_its_secrets_are_not_shown()
    {
        StoreAddress address = FromKeys(
            $"{Backends}s3.S3Storage key.prefix=prod- storage.s3.bucket.name=logs storage.s3.region=eu-west-1 storage.aws.access.key.id=id"
            + " storage.aws.secret.access.key=hunter2 storage.proxy.host=127.0.0.1 storage.proxy.port=1080 chunk.size=4194304");

        var expected = new S3Address("logs")
        {
            KeyPrefix = "prod-",
            Region = "eu-west-1",
            AccessKeyId = "id",
            SecretAccessKey = "hunter2",
            Proxy = new StoreProxy("127.0.0.1", 1080, null, null),
        };
        Assert.Equal(expected, address);
        Assert.Equal("s3://logs/prod-", $"{address}");
    }

    [Theory]
    [InlineData("key.prefix=a", "storage.backend.class is missing")]
    [InlineData(Backends + "gcs.GcsStorage", "Google Cloud Storage")]
    [InlineData(Backends + "filesystem.FileSystemStorage", "storage.root")]
    [InlineData(Backends + "filesystem.FileSystemStorage storage.root=x encryption.enabled=TRUE", "encryption")]
    [InlineData(Backends + "filesystem.FileSystemStorage storage.root=x segment.format=iceberg", "Iceberg")]
    [InlineData(Backends + "filesystem.FileSystemStorage storage.root=x key.prefix=../", "key.prefix")]
    [InlineData(Backends + "s3.S3Storage storage.s3.bucket.name=b storage.aws.access.key.id=id", "set together")]
    [InlineData(Backends + "s3.S3Storage storage.s3.bucket.name=b storage.aws.credentials.provider.class=com.example.Vault", "Java class")]
    [InlineData(Backends + "azure.AzureBlobStorage storage.azure.container.name=c", "storage.azure.account.name")]
    public void What_Aivens_keys_ask_in_vain_is_named(string keys, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => FromKeys(keys)).Message);

    private static StoreAddress FromKeys(string keys) =>
        new AivenKeys(keys.Split(' ').Select(static pair => pair.Split('=')).ToDictionary(static pair => pair[0], static pair => pair[1])).Address();
}
