using System.Security.Cryptography;
using Barnabas.Broker.Configuration;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Tests.Configuration;

public sealed class HiddenSecretTests
{
    [Fact]
    [Slow]
    public void A_private_key_without_backslashes_is_neither_logged_nor_described()
    {
        Random random = new(10);
        for (int size = 1200; size < 1248; size++)
        {
            byte[] key = new byte[size];
            random.NextBytes(key);
            string pem = PemEncoding.WriteString("PRIVATE KEY", key);
            BrokerConfiguration configuration = Parse($"host.name=a\nssl.keystore.key={pem}\nmy.plugin.hours=1");
            LogLines log = new();

            ConfigurationLog.WarnOfKeysWithoutEffect(log, configuration);

            Assert.Matches(@"effect: host.name, my.plugin.hours, \d+ not shown because they may be parts of a secret \(the first follows ssl.keystore.key;",
                Assert.Single(log.Texts));
            Assert.Equal(["host.name", "my.plugin.hours"],
                configuration.Describe().Where(static entry => entry.Type == ConfigType.Unknown).Select(static entry => entry.Name));
        }
    }

    [Fact]
    public void Former_keys_of_Kafka_are_named()
    {
        LogLines log = new();
        ConfigurationLog.WarnOfKeysWithoutEffect(log, Parse("port=9092\nhost.name=kafka\nadvertised.port=9092"));
        Assert.Contains("effect: advertised.port, host.name, port", Assert.Single(log.Texts));
        Assert.DoesNotContain("secret", Assert.Single(log.Texts));
    }

    [Theory]
    [InlineData("https://me:hunter2@idp/keys", "https://[hidden]@idp/keys")]
    [InlineData("https://me:hun/t@r#2@idp:8443/keys", "https://[hidden]@idp:8443/keys")]
    [InlineData("https://hunter2@idp/keys", "https://[hidden]@idp/keys")]
    [InlineData("https://idp/keys?client_secret=hunter2&p=signin", "https://idp/keys?client_secret=[hidden]&p=signin")]
    [InlineData("https://idp:8443/keys?appid=7", "https://idp:8443/keys?appid=7")]
    public void Credentials_in_a_URL_are_not_described(string url, string shown)
    {
        string[] keys = ["sasl.oauthbearer.jwks.endpoint.url", "listener.name.a.oauthbearer.sasl.oauthbearer.token.endpoint.url"];

        var entries = Parse($"{keys[0]}={url}\n{keys[1]}={url}").Describe().Where(entry => keys.Contains(entry.Name));

        Assert.Equal([shown, shown, shown, shown], entries.SelectMany(static entry => new[] { entry.Value, entry.Synonyms[0].Value }));
    }

    [Theory]
    [InlineData("1@a:9093,2@b:9093")]
    [InlineData("PLAINTEXT://:9092,SSL://[::1]:9093")]
    [InlineData("RULE:^CN=(.*?),OU=users$/$1@example.com/L,DEFAULT")]
    [InlineData("RULE:[2:$1@$0](.*@EXAMPLE.COM)s/@.*//")]
    public void Ordinary_values_are_shown_whole(string value) => Assert.Equal(value, SecretText.Redact(value));

    [Theory]
    [InlineData("num.partitions=3\\\nssl.key.password=hunter2", "num.partitions")]
    [InlineData("listeners=SSL://:9093,\\\nssl.key.password=hunter2", "listeners")]
    [InlineData("listener.security.protocol.map=A:SSL,\\\nssl.key.password=hunter2", "listener.security.protocol.map")]
    [InlineData("barnabas.metrics.otlp.endpoint=htp://me:hunter2@collector", "otlp.endpoint")]
    [InlineData("ssl.key.password=\\uhunter2", "line 2")]
    public void An_error_names_the_place_but_not_the_secret(string lines, string place)
    {
        string message = Assert.Throws<ConfigurationException>(() => Parse(lines)).Message;

        Assert.Contains(place, message);
        Assert.DoesNotContain("hunt", message);
    }

    [Fact]
    public void An_override_without_a_key_is_not_repeated() => Assert.Equal(
        "Invalid override number 2: it must have the form key=value.",
        Assert.Throws<ConfigurationException>(() => PropertiesReader.Override([], ["ssl.key.password=", "hunter2"])).Message);

    private static BrokerConfiguration Parse(string lines) => BrokerConfiguration.Parse(PropertiesReader.Parse($"node.id=1\n{lines}"));
}
