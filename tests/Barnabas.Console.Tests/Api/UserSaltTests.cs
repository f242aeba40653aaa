using System.Text;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class UserSaltTests(Shop shop)
{
    [Fact]
    public async Task A_new_user_has_a_salt_like_that_of_an_unknown_name()
    {
        await shop.Site.CallAsync("PUT users", new { name = "salted", mechanism = "Sha256", password = "secret" });
        var stored = shop.Site.Cluster.Broker.Image.Scram.Credentials[("salted", 1)];
        Assert.Matches("^[0-9a-z]{25}$", Encoding.Latin1.GetString(stored.Salt.Span));
    }
}
