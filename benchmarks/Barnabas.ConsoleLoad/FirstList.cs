using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;
using Microsoft.Playwright;

namespace Barnabas.ConsoleLoad;

/// <summary>The slowest list of a <see cref="LargeCluster"/> that a user meets: neither the node nor the browser has run the console's code before.</summary>
internal static class FirstList
{
    private static readonly string[] PasswordsAndAcls =
    [
        "listeners=SASL_PLAINTEXT://127.0.0.1:0",
        "security.inter.broker.protocol=SASL_PLAINTEXT",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanism.inter.broker.protocol=PLAIN",
        """listener.name.sasl_plaintext.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="alice" password="secret" user_alice="secret";""",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found=true",
    ];

    public static async Task MeasureAsync(string executable)
    {
        using var playwright = await Playwright.CreateAsync();
        List<(string Kind, double Ms)> loads = [];
        for (int round = 0; round < LargeCluster.Visits; round++)
        {
            using var node = await LargeCluster.StartFilledAsync(executable);
            await InNewBrowserAsync("after filling", window => LargeCluster.VisitAsync(window, node, LargeCluster.SettlingMs));
            await node.RestartAsync();
            await InNewBrowserAsync("after a restart", window => LargeCluster.VisitAsync(window, node, LargeCluster.SettlingMs));
            await node.RestartAsync(PasswordsAndAcls);
            await InNewBrowserAsync("after a restart with passwords and ACLs, from the sign-in", window => SignInAsync(window, node));
        }

        foreach (var kind in loads.GroupBy(load => load.Kind, load => load.Ms))
        {
            Console.WriteLine($"the first list {kind.Key}: median {kind.Percentile(50):F0} ms, from {kind.Min():F0} to {kind.Max():F0} ms");
        }

        async Task InNewBrowserAsync(string kind, Func<IBrowserContext, Task<double>> visit)
        {
            await using var browser = await LargeCluster.StartBrowserAsync(playwright);
            loads.Add((kind, await visit(await browser.NewContextAsync())));
        }
    }

    private static async Task<double> SignInAsync(IBrowserContext window, NodeProcess node)
    {
        var tab = await window.NewPageAsync();
        await tab.GotoAsync(node.ConsoleUrl!);
        await tab.GetByLabel("User").FillAsync("alice");
        await tab.GetByLabel("Password").FillAsync("secret");
        await Task.Delay(LargeCluster.SettlingMs);
        return await tab.EvaluateAsync<double>($$"""
            async () => {
                const began = performance.now();
                document.querySelector('form').requestSubmit();
                {{LargeCluster.Usable}}
                return await window.usable - began;
            }
            """);
    }
}
