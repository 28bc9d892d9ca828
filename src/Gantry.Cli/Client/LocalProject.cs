using Gantry.Cli.Output;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Model.Services;

namespace Gantry.Cli.Client;

/// <summary>Reads a Compose project from the user's files and variables. Every failure is a <see cref="CliException"/>.</summary>
internal sealed class LocalProject(CliEnvironment environment, ComposeFileOptions source)
{
    private readonly ComposeBundleGatherer _gatherer = new(
        new(environment.Variable, environment.WorkingDirectory, environment.In)
    );

    /// <summary>Only checks that the values of configs and secrets can be read.</summary>
    public async Task<GatheredComposeBundle> GatherAsync(CancellationToken ct)
    {
        var gathered = await TranslateErrorsAsync(_gatherer.GatherAsync(source, ct));
        return gathered with { ContentProblems = _gatherer.FindContentProblems(source, gathered) };
    }

    /// <summary>Adds the values of configs and secrets, and this machine's logins for the images' registries.</summary>
    public async Task<GatheredComposeBundle> GatherWholeAsync(CancellationToken ct)
    {
        var gathered = await TranslateErrorsAsync(_gatherer.GatherWholeAsync(source, ct));
        if (gathered.Reading is not ComposeReadResult.ValidStack accepted)
            return gathered;
        var hosts = accepted
            .Stack.Services.SelectMany(s => s.Container.GetImages())
            .Select(ImageReferenceParser.GetRegistryHost)
            .Distinct()
            .ToList();
        var logins = await new DockerLoginReader(environment).ReadLoginsAsync(hosts, ct);
        return gathered with { Bundle = gathered.Bundle with { RegistryLogins = logins } };
    }

    private static async Task<GatheredComposeBundle> TranslateErrorsAsync(Task<GatheredComposeBundle> gathering)
    {
        try
        {
            return await gathering;
        }
        catch (ProjectException ex)
        {
            throw CliException.FromProject(ex);
        }
    }
}
