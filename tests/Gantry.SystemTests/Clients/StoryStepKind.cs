namespace Gantry.SystemTests.Clients;

internal enum StoryStepKind
{
    Remark,
    Stack,
    Write,
    Command,
}
