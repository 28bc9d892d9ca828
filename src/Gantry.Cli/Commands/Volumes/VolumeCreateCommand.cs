using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Volumes;

/// <summary><c>gantry volume create</c></summary>
internal static class VolumeCreateCommand
{
    public static Command Create(SharedArguments shared)
    {
        var name = new Argument<string>("VOLUME") { Description = "Name of the volume" };
        var driver = new Option<string?>("--driver", "-d")
        {
            Description = "Volume driver (default local)",
            HelpName = "DRIVER",
        };
        var options = new Option<string[]>("--opt", "-o")
        {
            Description = "Set an option of the driver",
            HelpName = "KEY=VALUE",
        };
        var labels = LabelOption.Create();
        return new Command("create", "Create a volume that services and stacks can share")
            .With(name, driver, options, labels, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new CreateVolumeRequest(
                    context.Get(name),
                    context.Get(driver) ?? "local",
                    LabelOption.Parse(context.GetAll(options)),
                    LabelOption.Parse(context.GetAll(labels))
                );
                await context.Api.SendAsync(
                    ApiRequest.Post(
                        context.BuildChangePath("volumes"),
                        request,
                        StandaloneJsonContext.Default.CreateVolumeRequest
                    ),
                    ct
                );
                context.Printer.WriteLine(context.IsDryRun ? $"Would create volume {request.Name}." : request.Name);
                return ExitCode.Ok;
            });
    }
}
