using Barnabas.Site;

if (args is not ([] or ["--serve"]))
{
    Console.Error.WriteLine("""
        Builds the manual's site in artifacts/site. Needs Node.js, for the search index.

        Usage: dotnet run --project tools/Barnabas.Site [-- --serve]

          --serve  then serves the site on http://localhost:8080, until Ctrl-C
        """);
    return args is ["--help" or "-h"] ? 0 : 2;
}

try
{
    var build = new SiteBuild(Checkout.OfThisProgram());
    build.Run();
    Console.WriteLine($"The site is in {build.Output}.");
    if (args is ["--serve"])
    {
        build.Serve();
    }

    return 0;
}
catch (SiteException error)
{
    Console.Error.WriteLine(error.Message);
    return 1;
}
