using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Tests.Registry;

namespace Barnabas.Schemas.Tests.Rest;

public sealed class PagingTests
{
    private const int Subjects = 60;

    private readonly TestRegistry _registry = new();

    public PagingTests()
    {
        for (int n = 0; n < Subjects; n++)
        {
            string subject = n % 4 == 0 ? $":.other:s{n:00}" : $"s{n:00}";
            _registry.Register(subject, TestRegistry.Record("R"));
            _registry.Register(subject, TestRegistry.Record("R", "a:int=0"));
        }
    }

    [Theory]
    [InlineData("/subjects?deleted=false")]
    [InlineData("/schemas?subjectPrefix=:*:")]
    [InlineData("/schemas?subjectPrefix=:*:&latestOnly=true")]
    public void Pages_add_up_to_the_list_and_visit_each_subject_about_once(string list)
    {
        var access = new CountingAccess(hidden: "s05");
        _registry.Access = access;
        string[] all = Items(list);
        access.Checks = 0;

        string[][] pages = [.. Enumerable.Range(0, (all.Length / 3) + 1).Select(page => Items($"{list}&offset={3 * page}&limit=3"))];

        Assert.Equal(all, pages.SelectMany(static page => page));
        Assert.InRange(access.Checks, Subjects, Subjects + pages.Length);
    }

    [Fact]
    public void Page_follows_other_rights_and_later_changes()
    {
        Assert.Equal(["\"s01\"", "\"s02\""], Items("/subjects?limit=2"));
        _registry.Access = new CountingAccess(hidden: "s01");
        Assert.Equal(["\"s05\""], Items("/subjects?offset=2&limit=1"));

        _registry.Register("a", TestRegistry.Record("R"));
        Assert.Equal(["\"s05\""], Items("/subjects?offset=3&limit=1"));
    }

    private string[] Items(string target) => [.. _registry.Get(target).Json.AsArray().Select(static item => item!.ToJsonString())];

    private sealed class CountingAccess(string hidden) : IRegistryAccess
    {
        public int Checks { get; set; }

        public bool Allows(RegistryOperation operation, string topic, bool audit)
        {
            Checks++;
            return topic != hidden;
        }

        public bool AllowsOnCluster(RegistryOperation operation) => true;
    }
}
