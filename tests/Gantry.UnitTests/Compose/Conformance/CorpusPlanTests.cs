using System.Net;
using System.Text.RegularExpressions;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;
using Gantry.Testing;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Manager.Transport;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>Tests that third-party compose files can be deployed as well as parsed.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed partial class CorpusPlanTests(ITestOutputHelper output)
{
    // This count must not decrease. The test lists why other files are not planned; one more has a constraint with an
    // empty value.
    private const int MinPlanned = 392;
    private const string EmptyConstraint = "vegasbrianc/prometheus/pwd-stack.yml";

    [Fact]
    public async Task Every_accepted_file_is_planned_unless_it_lacks_an_image_or_uses_an_unsupported_feature()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        await using var rig = await ApiRig.StartAsync();

        // A plan with `pull_policy: always` needs the answer of a registry.
        var digest = $"sha256:{new string('1', 64)}";
        rig.Worker = command => ScriptedWorker.ResolveImages(command, digest);
        var (accepted, planned) = (0, 0);
        foreach (
            var file in corpus.Files().Where(f => ComposeReader.Read("stack", f.Bundle) is ComposeReadResult.ValidStack)
        )
        {
            accepted++;
            var request = ApiRig.Compose("") with { Bundle = file.Bundle, Sources = ListSources(file.Bundle) };
            using var response = await rig.SendAsync(StackApi.Deploy.Bind("stack", request).AsDryRun());
            if (response.StatusCode is HttpStatusCode.OK)
            {
                planned++;
                continue;
            }

            var problem = await ApiRig.ReadAsync(response, ApiJsonContext.Default.ApiProblem);
            var others = string.Concat(
                (problem.Problems ?? [problem.Detail]).Select(p => Known().Replace(p, "").Trim())
            );
            Assert.True(
                problem.Status is 422
                    && (others.Length == 0 || file.Path.EndsWith(EmptyConstraint, StringComparison.Ordinal)),
                $"{file.Path}: {problem.Status} {others}"
            );
        }

        output.WriteLine($"Of {accepted} files that are accepted {planned} are planned.");
        Assert.True(planned >= MinPlanned, $"Only {planned} files are planned, fewer than {MinPlanned} before.");
    }

    // The corpus has few of the files that its projects mount.
    private static List<ProjectSource> ListSources(Bundle bundle) =>
        [
            .. from service in ComposeReader.Read("stack", bundle).AssertAccepted().Services
            from mount in service.Container.Mounts
            where mount.ProjectPath is not null
            select new ProjectSource(mount.ProjectPath!, new ProjectTree([new() { IsFolder = true }])),
        ];

    [GeneratedRegex(
        """
            Service\ '[^']+'\ (?:
            has\ 'build'\ but\ no\ 'image',\ and\ was\ not\ built: [^.]+ \.
            | cannot\ publish\ port\ \d+/\w+:\ [^.]+\([^)]*\)\. [^.]+ \.
            | has\ '(?:network_mode|pid|ipc):\ (?:service|container):[^']*',\ which\ Gantry\ does\ not\ support,\ because [^.]+ \. [^.]+ \.
            ) | The\ value\ of\ (?:secret|config)\ \S+\ is\ missing:\ the\ (?:file|environment\ variable)\ \S+\ (?:was\ not\ uploaded|is\ not\ set)\.
            | External\ (?:secret|config)\ \S+\ does\ not\ exist\. [^.]+ \.
            | Port\ \d+/\w+\ is\ already\ published\ by\ service\ '[^']+'\. [^.]+ \.
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex Known();
}
