using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Spectre.Console;

namespace Cloud.Cli;

/// <summary>Where commands write.</summary>
/// <param name="Console">For people.</param>
/// <param name="Output">For programs: nothing but JSON.</param>
/// <param name="Errors">What went wrong.</param>
/// <param name="Time">The clock.</param>
internal sealed record Terminal(IAnsiConsole Console, TextWriter Output, TextWriter Errors, TimeProvider Time)
{
    /// <summary>Longest file that is read as a whole.</summary>
    public const int MaxFileLength = 1 << 20;

    // A byte order mark says otherwise, and is no part of the text.
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private static readonly JsonSerializerOptions Options = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Where a person answers; null if none is there.</summary>
    public TextReader? Input { get; init; }

    /// <summary>Asks a person, without mixing the question into a result.</summary>
    /// <returns>Null if nobody answers.</returns>
    public string? Ask(string question)
    {
        if (Input is null)
        {
            return null;
        }

        Errors.Write($"{question} ");
        return Input.ReadLine()?.Trim();
    }

    /// <summary>The same with the lines for people among the errors, so that the output is only JSON.</summary>
    public Terminal WithoutOutput()
    {
        IAnsiConsole errors = AnsiConsole.Create(new() { Out = new AnsiConsoleOutput(Errors), Ansi = AnsiSupport.No });
        errors.Profile.Width = Console.Profile.Width;
        return this with { Console = errors };
    }

    /// <summary>Writes a document.</summary>
    public void Json(object document) => Output.WriteLine(JsonSerializer.Serialize(document, document.GetType(), Options));

    /// <summary>Reads a small file as text.</summary>
    /// <param name="file">The file, at most <see cref="MaxFileLength"/> bytes.</param>
    /// <param name="remedy">What to do where there is none.</param>
    /// <param name="isLenient">Whether what is no text of a known encoding is read all the same, with a mark for each such character, and a warning.</param>
    /// <returns>The text; null where it cannot be read, and then that was said.</returns>
    public string? ReadText(FileInfo file, string remedy, bool isLenient = false)
    {
        if (!file.Exists)
        {
            Fail($"there is no file {file.FullName}", remedy);
            return null;
        }

        if (file.Length > MaxFileLength)
        {
            Fail($"{file.FullName} has {file.Length} bytes, the limit is {MaxFileLength}", remedy);
            return null;
        }

        try
        {
            return File.ReadAllText(file.FullName, StrictUtf8);
        }
        catch (DecoderFallbackException) when (isLenient)
        {
            Errors.WriteLine($"warning: {file.FullName} is neither UTF-8 nor UTF-16, so different passwords of the same length can be read as equal; save it as UTF-8");
            return File.ReadAllText(file.FullName);
        }
        catch (DecoderFallbackException)
        {
            Fail($"{file.FullName} is neither UTF-8 nor UTF-16 text", "save it as UTF-8, which every editor offers");
            return null;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Fail($"{file.FullName} cannot be read: {exception.Message}", remedy);
            return null;
        }
    }

    /// <summary>Says what is wrong and what to do.</summary>
    public void Fail(string what, string remedy)
    {
        Errors.WriteLine($"error: {PlainText.Of(what)}");
        Errors.WriteLine($"       {PlainText.Of(remedy)}");
    }

    /// <summary>Says what does not stop the command.</summary>
    public void Warn(string what) => Errors.WriteLine($"warning: {PlainText.Of(what)}");

    /// <summary>Writes a line for people, which may hold text from contracts and servers.</summary>
    public void Say(string line) => Console.WriteLine(PlainText.Of(line));
}
