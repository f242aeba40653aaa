using System.Diagnostics;

namespace Barnabas.Tests.Processes;

/// <summary>Runs a build of <c>samples/Shop</c>, which uses the outbox, hosted services, retries and dead letters. Stateless.</summary>
public static class ShopProcess
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    /// <summary>Places the orders that the sample's page describes, and checks the mails.</summary>
    public static async Task CheckAsync(string assembly, params string[] arguments)
    {
        string url = $"http://127.0.0.1:{Ports.Next()}";
        using var temporary = new TemporaryDirectory();
        var environment = new Dictionary<string, string> { ["TMPDIR"] = temporary.Path };
        using var shop = Process.Start(Tool.Describe("dotnet", [assembly, "--urls", url, .. arguments], environment))!;
        Task<string[]> output = Task.WhenAll(shop.StandardOutput.ReadToEndAsync(), shop.StandardError.ReadToEndAsync());
        try
        {
            await OrderAsync(shop, url);
        }
        catch (Exception failure)
        {
            shop.Kill();
            throw new InvalidOperationException($"The shop has failed, and printed:\n{string.Concat(await output)}", failure);
        }

        shop.Kill();
        await shop.WaitForExitAsync();
    }

    private static async Task<bool> ListensAsync(HttpClient http)
    {
        try
        {
            await http.GetStringAsync("/mails");
            return true;
        }
        catch (HttpRequestException refused) when (refused.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return false;
        }
    }

    private static async Task OrderAsync(Process shop, string url)
    {
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false }) { BaseAddress = new Uri(url) };
        await Poll.UntilAsync("the shop listens", Bound, async () => shop.HasExited || await ListensAsync(http));
        foreach (var (customer, amount) in new[] { ("nobody", 1), ("ada@example.org", 13), ("bob@busy.example", 20), ("eve@example.org", 2000) })
        {
            using var response = await http.PostAsJsonAsync("/orders", new { customer, item = "a book", amount });
            response.EnsureSuccessStatusCode();
        }

        await Poll.UntilAsync("three mails are sent", Bound, async () => (await MailsAsync()).Length >= 3);
        string[] expected =
        [
            "ada@example.org: Thank you for paying 13 for a book.",
            "bob@busy.example: Thank you for paying 20 for a book.",
            "eve@example.org: Your payment for a book was declined.",
        ];
        Assert.Equal(expected, await MailsAsync());

        async Task<string[]> MailsAsync() => [.. (await http.GetFromJsonAsync<string[]>("/mails"))!.Distinct().Order()];
    }
}
