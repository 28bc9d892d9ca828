using Gantry.Cli.Output;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Sources;

/// <summary>The first deploy has filled <c>./uploads</c> with files that git ignores, which a later checkout lacks.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class SecondCheckoutTests
{
    [Theory]
    [InlineData("git clean -qfdx", "2026/cat.jpg dog.jpg index")]
    [InlineData("git clean -qfdx; rm -rf .git", "2026/cat.jpg dog.jpg index")]
    [InlineData("git clean -qfdx; git mv uploads/index uploads/page", "2026/cat.jpg dog.jpg page")]
    [InlineData("git clean -qfdx; echo new > uploads/index", "2026/cat.jpg dog.jpg index")]
    public async Task A_deploy_removes_only_files_that_git_tracked(string change, string expected)
    {
        await using var shop = await StartAsync();
        await shop.Git.RunAsync(change);

        await DeployAsync(shop);
        await DeployAsync(shop);

        Assert.Equal(expected, ListUploads(shop));
    }

    [Fact]
    public async Task Commits_remove_only_files_that_git_tracked()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync(shop.Follow);

        await shop.Git.RunAsync("git mv uploads/index uploads/page; git commit -qm rename");
        await shop.PollAsync();

        Assert.Equal("2026/cat.jpg dog.jpg page", ListUploads(shop));
    }

    [Fact]
    public async Task The_files_also_stay_after_the_stack_was_removed()
    {
        await using var shop = await StartAsync();
        await shop.Cluster.RunAsync("stack rm shop --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await shop.Git.RunAsync("git clean -qfdx");

        await DeployAsync(shop);

        Assert.Equal("2026/cat.jpg dog.jpg index", ListUploads(shop));
    }

    [Theory]
    [InlineData("dog.jpg")]
    [InlineData("2026")]
    public async Task Another_copy_of_the_data_is_not_mixed_in_but_replaces_it_on_request(string file)
    {
        await using var shop = await StartAsync();
        var original = shop.Cluster.RunningContainers().Single().Resolve("/uploads/2026/cat.jpg");
        await shop.Git.RunAsync($"git clean -qfdx; git mv uploads/index uploads/.gitkeep; echo other > uploads/{file}");

        Assert.Contains(
            "--replace-files ./uploads",
            await DeployAsync(shop, exitCode: ExitCode.Error),
            StringComparison.Ordinal
        );
        await DeployAsync(shop, "--replace-files ./uploads");

        Assert.Equal($".gitkeep {file}", ListUploads(shop));
        Assert.True(File.Exists(original));
    }

    [Fact]
    public async Task A_read_only_mount_hides_the_files_only_on_request()
    {
        await using var shop = await StartAsync();
        await shop.Git.RunAsync("git clean -qfdx; sed -i 's|:/uploads|&:ro|' compose.yaml");

        var warning = await DeployAsync(shop);
        Assert.Contains("--replace-files ./uploads", warning, StringComparison.Ordinal);
        Assert.Equal("2026/cat.jpg dog.jpg index", ListUploads(shop));

        await DeployAsync(shop, "--replace-files ./uploads");
        await DeployAsync(shop);
        Assert.Equal("index", ListUploads(shop));
    }

    private static async Task<FollowedShop> StartAsync()
    {
        var shop = await FollowedShop.StartAsync();
        await shop.Git.CommitAsync(
            "uploads",
            [
                ("compose.yaml", "services: {app: {image: 'sim:runs', volumes: ['./uploads:/uploads']}}"),
                (".gitignore", "*.jpg"),
                ("uploads/index", "page"),
                ("uploads/dog.jpg", "dog"),
                ("uploads/2026/cat.jpg", "cat"),
            ]
        );
        await DeployAsync(shop);
        return shop;
    }

    private static async Task<string> DeployAsync(FollowedShop shop, string options = "", int exitCode = ExitCode.Ok) =>
        (
            await shop.Cluster.RunAsync(
                $"deploy shop --yes -f {shop.Git.GetPath("compose.yaml")} {options}".Trim(),
                exitCode
            )
        ).Error;

    private static string ListUploads(FollowedShop shop)
    {
        var folder = shop.Cluster.RunningContainers().Single().Resolve("/uploads");
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories);
        return string.Join(' ', files.Select(file => Path.GetRelativePath(folder, file)).Order(StringComparer.Ordinal));
    }
}
