using Gantry.Compose;
using Gantry.Compose.Editing;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Testing.Docker;

namespace Gantry.UnitTests.Compose;

/// <summary>The forms of the web UI change the text of a compose file. In these files, '|' stands for a line break.</summary>
public sealed class ComposeFileEditorTests
{
    private const string Web = "services:|  web:|    image: app|";
    private const string Route = "{host: new.test, port: 80}";

    private static readonly StackEditRequest AddDomain = new("web", new("new.test", 80));

    [Theory]
    [InlineData(
        "# Shop 🛒|services:|  web:|    image: app  # pinned||  # The database|  db: {image: db}|",
        $"# Shop 🛒|services:|  web:|    image: app  # pinned|    x-gantry:|      ingress:|        - {Route}||  # The database|  db: {{image: db}}|"
    )]
    [InlineData(
        "services:\r|    web:\r|        image: app",
        $"services:\r|    web:\r|        image: app\r|        x-gantry:\r|            ingress:\r|                - {Route}"
    )]
    [InlineData(
        Web + "    command: >|      run|      # part of it||  db: {image: db}",
        Web
            + $"    command: >|      run|      # part of it|    x-gantry:|      ingress:|        - {Route}||  db: {{image: db}}"
    )]
    [InlineData(
        "services: {web: {image: app}}",
        $"services: {{web: {{image: app, x-gantry: {{ingress: [{Route}]}}}}}}"
    )]
    [InlineData(Web + "    x-gantry: {}", Web + $"    x-gantry: {{ingress: [{Route}]}}")]
    [InlineData(Web + "    x-gantry: # later|", Web + $"    x-gantry: # later|      ingress:|        - {Route}|")]
    [InlineData(Web + "    x-gantry: {ingress: old.test}", Web + $"    x-gantry: {{ingress: [old.test, {Route}]}}")]
    [InlineData(
        Web + "    x-gantry:|      ingress: ${HOST:-old.test} # main|",
        Web + $"    x-gantry:|      ingress:|        - ${{HOST:-old.test}} # main|        - {Route}|"
    )]
    [InlineData(
        Web + "    x-gantry:|      ingress:|        host: old.test|        # Its own|        port: 81|      disk: 1g",
        Web
            + $"    x-gantry:|      ingress:|        - host: old.test|          # Its own|          port: 81|        - {Route}|      disk: 1g"
    )]
    [InlineData(
        Web + "    x-gantry:|      ingress:|      - host: old.test|        port: 81|",
        Web + $"    x-gantry:|      ingress:|      - host: old.test|        port: 81|      - {Route}|"
    )]
    [InlineData(
        "x-all: &all {disk: 1g}|" + Web + "    x-gantry: *all|  db: {image: db, x-gantry: *all}",
        "x-all: &all {disk: 1g}|"
            + Web
            + $"    x-gantry:|      <<: *all|      ingress:|        - {Route}|  db: {{image: db, x-gantry: *all}}"
    )]
    public void A_domain_is_added_in_the_style_of_the_file_and_its_comments_stay(string before, string after) =>
        Assert.Equal(after, Edit(AddDomain, before));

    [Theory]
    [InlineData("{backup: {schedule: \"off\", keep: 3}} # why", "{backup: {schedule: '0 3,15 * * *', keep: 3}} # why")]
    [InlineData("{backup: {keep: 3}}", "{backup: {keep: 3, schedule: '0 3,15 * * *'}}")]
    public void A_schedule_leaves_the_rest_of_the_policy(string before, string after) =>
        Assert.Equal(
            $"{Web}    x-gantry: {after}",
            Edit(new("web", BackupSchedule: "0 3,15 * * *"), $"{Web}    x-gantry: {before}")
        );

    [Fact]
    public void A_secret_is_declared_once_and_so_that_Compose_still_reads_the_file()
    {
        const string Declared = "secrets:|  KEY: {environment: KEY, x-gantry: {stored: true}}|";

        var asFile = Edit(new("web", Secret: new("KEY")), Web);

        Assert.Equal($"{Web}    secrets:|      - KEY|{Declared}", asFile);
        Assert.Equal(
            $"{Web}    secrets:|      - KEY|    x-gantry:|      secret_env:|        KEY: KEY|{Declared}",
            Edit(new("web", Secret: new("KEY", IsVariable: true)), asFile)
        );
    }

    [Theory]
    [InlineData(Web)]
    [InlineData("services:|  web:|    image: app")]
    [InlineData("services:\r|  web:\r|    image: app\r|")]
    public async Task Git_applies_the_difference(string file)
    {
        using var folder = new WorkFolder("patch");
        var edited = Assert.IsType<ComposeEditResult.Edited>(Run(AddDomain, file));
        var path = folder.Write("0.yaml", file.Replace('|', '\n'));

        await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            "git",
            "-C",
            folder.FullPath,
            "apply",
            folder.Write("patch", edited.Diff)
        );

        Assert.Equal(
            edited.Bundle.ComposeFiles[0].Content,
            await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken)
        );
    }

    [Fact]
    public void The_file_that_decides_the_value_is_changed()
    {
        var edited = Assert.IsType<ComposeEditResult.Edited>(
            Run(
                new("web", BackupSchedule: "off"),
                Web + "    x-gantry: {backup: {schedule: '@daily'}}",
                "services: {web: {x-gantry: {backup: {schedule: '@hourly'}}}}|"
            )
        );

        Assert.Contains("+++ b/1.yaml", edited.Diff, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("services:|  web: &app|    image: app|  worker: *app")]
    [InlineData("x-all: &all {x-gantry: {disk: 1g}}|" + Web + "    <<: *all")]
    [InlineData(Web + "    labels: {ingress.host: old.test, ingress.port: '80'}")]
    public void A_change_that_would_alter_something_else_is_refused_with_the_line_to_write(string file) =>
        Assert.Contains(
            Route,
            Assert.Single(Assert.IsType<ComposeEditResult.Refused>(Run(AddDomain, file)).Reasons),
            StringComparison.Ordinal
        );

    [Fact]
    public void An_invalid_value_is_refused_as_in_a_file() =>
        Assert.Contains(
            "must be a host name",
            Assert.IsType<ComposeEditResult.Refused>(Run(new("web", new("a}, {b $C")), Web)).Reasons[0],
            StringComparison.Ordinal
        );

    [Fact]
    public void The_files_of_other_people_keep_every_line_or_are_refused_for_an_anchor_or_their_labels()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        foreach (var file in corpus.Files())
        {
            if (
                ComposeReader.Read("shop", file.Bundle)
                is not ComposeReadResult.ValidStack
                ({ Services: [var service, ..] }, _)
            )
                continue;
            var text = file.Bundle.ComposeFiles[0].Content;
            var result = ComposeFileEditor.Edit("shop", file.Bundle, new(service.Name, new("new.test", 80)));

            if (result is ComposeEditResult.Edited edited)
                Assert.True(KeepsLines(text, edited.Bundle.ComposeFiles[0].Content), $"{file.Path}\n{edited.Diff}");
            else
                Assert.True(
                    text.Contains('&')
                        || text.Contains("extends:")
                        || service.Ingress.Count > 0
                        || service.Container.SidecarOf is not null,
                    $"{file.Path}: {((ComposeEditResult.Refused)result).Reasons[0]}"
                );
        }

        static bool KeepsLines(string before, string after) =>
            before.Split('\n').Except(after.Split('\n')).Count() <= 1;
    }

    private static string Edit(StackEditRequest request, string file) =>
        Run(request, file) switch
        {
            ComposeEditResult.Edited edited => edited.Bundle.ComposeFiles[0].Content.Replace('\n', '|'),
            var refused => string.Join(' ', ((ComposeEditResult.Refused)refused).Reasons),
        };

    private static ComposeEditResult Run(StackEditRequest request, params string[] files) =>
        ComposeFileEditor.Edit(
            "shop",
            new Bundle(
                [.. files.Select((file, i) => new BundleFile($"{i}.yaml", file.Replace('|', '\n')))],
                [],
                new Dictionary<string, string>(),
                []
            ),
            request
        );
}
