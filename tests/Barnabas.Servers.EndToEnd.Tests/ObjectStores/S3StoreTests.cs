using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.SecurityToken;
using Barnabas.ObjectStores;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

public sealed class S3StoreTests : CloudStoreContract, IClassFixture<SeaweedFs>
{
    private readonly SeaweedFs _server;

    public S3StoreTests(SeaweedFs server)
        : base(server) => _server = server;

    private protected override string SecretName => "storage.aws.secret.access.key";

    private protected override string ThrottlingCode => "SlowDown";

    private protected override string OtherSdk => "Azure.Core.dll";

    [Fact]
    public async Task No_multipart_upload_outlives_its_failure_or_a_sweep()
    {
        using IObjectStore store = await OpenAsync();
        var config = new AmazonS3Config { ServiceURL = $"http://127.0.0.1:{_server.Port}", AuthenticationRegion = "us-east-1", ForcePathStyle = true };
        using var s3 = new AmazonS3Client(new BasicAWSCredentials(SeaweedFs.AccessKey, SeaweedFs.SecretKey), config);

        // As brokers that were killed leave them.
        await s3.InitiateMultipartUploadAsync(StoreServer.Bucket, $"{Prefix}killed");
        await s3.InitiateMultipartUploadAsync(StoreServer.Bucket, $"{Prefix}killed-too");
        await Assert.ThrowsAsync<EndOfStreamException>(() => store.PutAsync("failed", new BrokenContent(), default));
        await store.AbortUploadsAsync("", static (key, _) => key == "killed", default);

        var request = new ListMultipartUploadsRequest { BucketName = StoreServer.Bucket, Prefix = Prefix };
        Assert.Equal($"{Prefix}killed-too", Assert.Single((await s3.ListMultipartUploadsAsync(request)).MultipartUploads).Key);
    }

    [Fact]
    public async Task The_object_decides_whether_a_commit_without_a_response_has_succeeded()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);
        var content = ObjectContent.Of(new byte[PartBuffers.PartBytes + 1]);

        // What the SDK's retry may get after a gateway has given up on a slow commit.
        relay.Intercept = head =>
        {
            if (IsCommit(head))
            {
                relay.RefuseNext(404, "NoSuchUpload");
            }

            return null;
        };
        await store.PutAsync("key", content, default);
        Assert.Equal(0, relay.Pending);

        // An earlier object of the same size proves nothing.
        relay.Intercept = static head => IsCommit(head) ? Relay.Refusal(404, "NoSuchUpload") : null;
        await FailsAsync(StoreFault.Unavailable, store.PutAsync("key", content, default));
    }

    [Theory]
    [InlineData(301, "PermanentRedirect")]
    [InlineData(400, "AuthorizationHeaderMalformed")]
    public async Task A_wrong_region_is_named(int status, string code)
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);

        relay.RefuseNext(status, code, "x-amz-bucket-region: eu-west-1\r\n");

        string failure = await FailsAsync(StoreFault.NoSuchBucket, store.GetAsync("key", 10, default));
        Assert.Contains("not in the region us-east-1", failure);
        Assert.Contains("Set the region to eu-west-1", failure);
    }

    [Fact]
    public async Task A_conflict_of_conditional_writes_is_tried_again()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);
        await PutAsync(store, "owner", "other");

        relay.RefuseNext(409, "ConditionalRequestConflict");

        Assert.False(await store.TryPutAsync("owner", "ours"u8.ToArray(), null, default));
        Assert.Equal(0, relay.Pending);
    }

    [Fact]
    public async Task A_refused_condition_that_holds_is_not_taken_for_another_writer()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);
        await PutAsync(store, "owner", "one");
        string version = (await store.GetAsync("owner", 10, default))!.Version;

        Refuse("If-Match:");
        await FailsAsync(StoreFault.Unavailable, store.TryPutAsync("owner", "two"u8.ToArray(), version, default));

        // As Ceph does.
        Refuse("If-Match: \"");
        Assert.True(await store.TryPutAsync("owner", "two"u8.ToArray(), version, default));
        Assert.False(await store.TryPutAsync("owner", "three"u8.ToArray(), version, default));
        Assert.Equal("two", await TextAsync(store, "owner"));

        void Refuse(string header) => relay.Intercept = head => head.Contains(header) ? Relay.Refusal(412, "PreconditionFailed") : null;
    }

    [Fact]
    public async Task Only_a_sweep_lists_uploads_and_the_server_may_refuse_that()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);
        await PutAsync(store, "key", "x");
        relay.Intercept = static head => head.Contains("uploads") ? Relay.Refusal(405, "MethodNotAllowed") : null;

        await store.DeleteAsync("key", default);

        Assert.Null(await TextAsync(store, "key"));
        Assert.False(relay.Intercepted.IsCompleted);

        await store.AbortUploadsAsync("", static (_, _) => true, default);
        Assert.True(relay.Intercepted.IsCompleted);
    }

    [Fact]
    public async Task Every_kind_of_write_asks_for_encryption()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync($"{_server.Url(Prefix, port: relay.Port)}&kms-key=alias/logs", _server.Credentials);
        List<string> heads = [];
        relay.Intercept = head =>
        {
            heads.Add(head);
            return Relay.Refusal(403, "AccessDenied");
        };

        Assert.Contains("kms-key=", await FailsAsync(StoreFault.AccessDenied, PutAsync(store, "whole", "x")));
        await FailsAsync(StoreFault.AccessDenied, store.TryPutAsync("conditional", new byte[1], null, default));
        await FailsAsync(StoreFault.AccessDenied, store.PutAsync("parts", ObjectContent.Of(new byte[PartBuffers.PartBytes + 1]), default));

        Assert.Equal(3, heads.Count(static head => head.Contains("x-amz-server-side-encryption: aws:kms\r\n")
            && head.Contains("x-amz-server-side-encryption-aws-kms-key-id: alias/logs\r\n")));
    }

    [Fact]
    public async Task A_body_that_breaks_off_is_not_the_end_of_the_object()
    {
        await using var relay = new Relay(_server.Port);
        using IObjectStore store = await OpenAsync(relay);

        relay.ReplaceNext(206, "012", "ETag: \"1\"\r\nContent-Range: bytes 0-9/10\r\n", length: 10);

        await FailsAsync(StoreFault.Unavailable, store.ReadAsync("key", 0, new byte[10], default));
    }

    /// <summary>Only the executable completes socket operations on the polling thread, which the SDK's blocking reads would stop.</summary>
    [Fact]
    public async Task The_executable_survives_responses_that_arrive_in_pieces()
    {
        await _server.StartAsync();
        await using var relay = new Relay(_server.Port) { XmlLatency = TimeSpan.FromMilliseconds(500) };
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "server.properties");
        (string Key, string Value)[] settings =
            [("node.id", "1"), ("log.dirs", Path.Combine(directory.Path, "data")), .. _server.BrokerSettings(Prefix, relay.Port)];
        await File.WriteAllLinesAsync(file, settings.Select(static setting => $"{setting.Key}={setting.Value}"));

        ToolResult result = await Tool.RunAsync(BrokerProcess.Executable(), ["restore", "--config", file, "--dry-run"]);

        Assert.Contains("It has nothing to restore", result.Error);
    }

    [Fact]
    public async Task A_listing_is_bounded_in_bytes()
    {
        await _server.StartAsync();
        await using var relay = new Relay(_server.Port);
        using var http = new HttpClient(new DetachingHandler(new SocketsHttpHandler { UseProxy = false }));
        var listing = new Uri($"http://127.0.0.1:{relay.Port}/");

        relay.ReplaceNext(200, "<ListBucketResult>", length: 1 << 30);

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(listing, HttpCompletionOption.ResponseHeadersRead));
        Assert.Equal(HttpRequestError.ConfigurationLimitExceeded, failure.HttpRequestError);
    }

    [Fact]
    public async Task The_client_that_assumes_a_role_is_made_like_ours()
    {
        using IObjectStore store = await OpenAsync();

        Assert.Equal(typeof(S3Store), new AmazonSecurityTokenServiceConfig().HttpClientFactory?.GetType().DeclaringType);
    }

    [Fact]
    public void The_password_of_a_proxy_is_not_shown() =>
        Assert.Equal("Proxy 'http://gate:3128/' failed", CloudStore.Shortened("Proxy 'http://user:hunter2@gate:3128/' failed."));

    [Fact]
    public async Task A_file_of_credentials_can_be_renewed()
    {
        using var directory = new TemporaryDirectory();
        string path = Path.Combine(directory.Path, "aws.properties");
        using IObjectStore store = await OpenAsync(_server.Url(Prefix), new Dictionary<string, string> { ["storage.aws.credentials.file"] = path });
        Assert.Contains(path, await FailsAsync(StoreFault.AccessDenied, PutAsync(store, "key", "x")));

        await WriteAsync(WrongSecret);
        await FailsAsync(StoreFault.AccessDenied, PutAsync(store, "key", "x"));
        await WriteAsync($"\"{SeaweedFs.SecretKey}\"");
        await PutAsync(store, "key", "x");
        await WriteAsync(SeaweedFs.SecretKey);
        await PutAsync(store, "key", "x");

        await File.WriteAllTextAsync(path, "");
        await PutAsync(store, "key", "x");
        await File.WriteAllTextAsync(path, "aws.access.key.id other\naws.secret.access.key=x\\\n  y");
        Assert.Contains("key id is unknown", await FailsAsync(StoreFault.AccessDenied, PutAsync(store, "key", "x")));

        Task WriteAsync(string secret) => File.WriteAllLinesAsync(
            path, [$"rsm.config.storage.aws.access.key.id={SeaweedFs.AccessKey}", $"rsm.config.storage.aws.secret.access.key = {secret}"]);
    }

    /// <summary>With the URL as the only key. The SDK looks at the environment before any other source.</summary>
    private protected override Task<(string Log, string Map)> RoundTripAsync() => TieredBroker.RoundTripAsync(
        [("barnabas.remote.storage.url", _server.Url(Prefix))],
        $"AWS_ACCESS_KEY_ID={SeaweedFs.AccessKey}",
        $"AWS_SECRET_ACCESS_KEY={SeaweedFs.SecretKey}",
        "AWS_SESSION_TOKEN=");
}
