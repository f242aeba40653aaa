using System.Buffers.Text;
using System.Text;
using Azure.Core;
using Barnabas.Client.Producing;
using Barnabas.Network.Serving;
using Barnabas.Testing;

Report("Confluent.Kafka", await WithConfluent.SendAndReadAsync());
Report("Wolverine", await WithWolverine.PublishAndHandleAsync());
Report("Streamiz", await WithStreamiz.TransformAsync());
Report("Windows", await HourlyTotalsRun.WithAbortAsync());

// The hosted services are played by a test cluster that accepts unsigned tokens.
await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
{
    SecurityProtocol = SecurityProtocol.SaslSsl,
    Configuration = new Dictionary<string, string>
    {
        ["sasl.enabled.mechanisms"] = "PLAIN,OAUTHBEARER",
        ["listener.name.sasl_ssl.oauthbearer.sasl.jaas.config"] =
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName=sub;",
    },
});
await kafka.CreateTopicAsync("orders");
DateTimeOffset now = DateTimeOffset.UtcNow;
DateTimeOffset expiry = now.AddHours(1);
string claims = $$"""{"sub":"admin","iat":{{now.ToUnixTimeSeconds()}},"exp":{{expiry.ToUnixTimeSeconds()}}}""";
string token = $"{Encode("""{"alg":"none"}""")}.{Encode(claims)}.";

ProducerOptions cloud = ConfluentCloud.WithApiKey("", "admin", kafka.ClientProperties()["sasl.password"]);
await SendAsync("API key", cloud);
await SendAsync("OAuth", cloud with { Sasl = ConfluentCloud.WithOAuth(_ => Task.FromResult((token, expiry))) });
await SendAsync("Event Hubs", EventHubs.Options("shop", DelegatedTokenCredential.Create((_, _) => new AccessToken(token, expiry))));
await SendAsync("MSK", Msk.Options("", () => Task.FromResult((token, expiry.ToUnixTimeMilliseconds()))));

async Task SendAsync(string service, ProducerOptions options)
{
    ProducerOptions local = options with { BootstrapServers = kafka.BootstrapServers, Tls = kafka.As("admin", new ProducerOptions()).Tls };
    await using var producer = new KafkaProducer<string, string>(local);
    Report(service, (await producer.SendAsync(new("orders", "alice", "a book"))).ToString());
}

static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));

// The libraries log to standard output too.
static void Report(string example, string result) => Console.WriteLine($"> {example}: {result}");
