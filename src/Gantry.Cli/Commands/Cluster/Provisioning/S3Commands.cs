using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Provisioning;

/// <summary><c>gantry s3 …</c></summary>
internal static class S3Commands
{
    public static Command Create(SharedArguments shared)
    {
        var common = new ResourceCommands(shared, ResourceKind.S3);
        return new Command("s3", "Run S3 storage on a node, for backups and applications").With(
            CreateCreate(shared),
            common.CreateLs(),
            CreateCredentials(shared, common),
            common.CreateRepair(),
            common.CreateRm(
                "Remove one or more S3 stores. Their volumes are kept",
                new Option<bool>("--delete-data") { Description = "Also delete the volume with all objects" }
            )
        );
    }

    private static Command CreateCreate(SharedArguments shared)
    {
        var command = new Command(
            "create",
            "Deploy SeaweedFS or MinIO as a stack, with a volume, a generated access key and one bucket"
        );
        var name = command.AddArgument("NAME", "Name of the S3 store and of its stack");
        var node = command.Declare(shared.CreateNodeFilter("The node that keeps the data"));
        var type = command.Declare(
            new Option<string?>("--type")
            {
                Description =
                    $"The server: {S3StoreOptions.SeaweedFS} or {S3StoreOptions.MinIO} (default: that of a kept volume, or {S3StoreOptions.SeaweedFS})",
                HelpName = "TYPE",
                CompletionSources = { S3StoreOptions.MinIO, S3StoreOptions.SeaweedFS },
            }
        );
        var port = command.AddNumber(
            "--port",
            "PORT",
            $"Publish it on this port of 127.0.0.1 on every node (default {S3StoreOptions.DefaultPort})"
        );
        var bucket = command.AddText(
            "--bucket",
            "NAME",
            $"The bucket to create (default {S3StoreOptions.DefaultBucket})"
        );
        var image = command.AddText("--image", "IMAGE", "Run this image instead of the default one of the type");
        node.Required = true;
        return command
            .With(shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
            {
                var options = new S3StoreOptions(
                    context.Get(type),
                    context.Get(port) ?? S3StoreOptions.DefaultPort,
                    context.Get(bucket) ?? S3StoreOptions.DefaultBucket,
                    context.Get(image)
                );
                return new ResourceClient(context, ResourceKind.S3).CreateAsync(
                    context.Get(name),
                    new ResourceSpec([context.Get(node)!]) { S3 = options },
                    ct
                );
            });
    }

    private static Command CreateCredentials(SharedArguments shared, ResourceCommands common)
    {
        var name = common.CreateNameArgument();
        return new Command(
            "credentials",
            "Print the endpoint and the access key as variables, for a shell or an env file"
        )
            .With(name, shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var access = await context.Api.CallAsync(ResourceApi.GetS3Credentials.Bind(context.Get(name)), ct);
                context.PrintDocument(
                    format,
                    access,
                    context.Get(name),
                    static () => ApiJsonContext.Default.S3AccessItem,
                    _ =>
                        context.Printer.WriteLine(
                            $"""
                            AWS_ENDPOINT_URL={access.Endpoint}
                            AWS_REGION={access.Region}
                            AWS_ACCESS_KEY_ID={access.AccessKeyId}
                            AWS_SECRET_ACCESS_KEY={access.SecretAccessKey}
                            """
                        )
                );
                return ExitCode.Ok;
            });
    }
}
