using Barnabas.Client.Configuration;

namespace Barnabas.Client.Tests.Configuration;

public sealed class DefaultLoggingTests
{
    [Fact]
    public void Neither_a_message_nor_an_exception_can_forge_an_entry() => Assert.Equal(
        "Barnabas.Client: a\\u000ab\\u001b\n\tSystem.IO.IOException: c\n\td\\u000de",
        DefaultLogging.Format("a\nb\e", new IOException("c\nd\re")));
}
