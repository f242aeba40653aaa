using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Configs;

namespace Barnabas.Tools.Tests.Everyday;

public sealed class ClientSettingsTests
{
    [Theory]
    [InlineData("metadata.broker.list=a:1", "bootstrap.servers", "a:1")]
    [InlineData("BootstrapServers=a:1", "bootstrap.servers", "a:1")]
    [InlineData("\ufeffTRANSACTIONAL_ID=a", "transactional.id", "a")]
    [InlineData("SecurityProtocol=3", "security.protocol", "SaslSsl")]
    [InlineData("SaslUsername=a", "sasl.username", "a")]
    [InlineData("queue.buffering.max.kbytes=2", "buffer.memory", "2048")]
    [InlineData(";bootstrap.servers=a:1", ";bootstrap.servers", "a:1")]
    [InlineData("My.Key=a", "My.Key", "a")]
    public void A_key_gets_its_one_name(string typed, string key, string value) =>
        Assert.Equal(new(key, value), Assert.Single(ClientSettings.Parse("--command-property", [typed])));

    [Fact]
    public void A_formatters_key_gets_its_one_name() =>
        Assert.Equal(new("print.key", "true"), Assert.Single(ClientSettings.OfFormat(new() { ["Print.Key "] = "true" })));

    [Theory]
    [InlineData("a=[password=k7]9x]", "password=k7]9x")]
    [InlineData("a=[password=k[7,x=],b=[c]", "password=k[7,x=")]
    [InlineData("a=[x=[a-z],y=1],b=2", "x=[a-z],y=1")]
    [InlineData("b=2,a=A://[::1]:9092", "A://[::1]:9092")]
    [InlineData("a=[]", "")]
    public void A_value_keeps_its_inner_brackets(string typed, string value) =>
        Assert.Equal(value, ConfigChange.Parse(typed).Single(static pair => pair.Key == "a").Value);
}
